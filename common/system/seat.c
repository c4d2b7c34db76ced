/* See seat.h. This reads the same file as sd-login(3), whose library a static worker cannot load.
 * The unit test compares the two. */
#include "common/system/seat.h"

#include <stdio.h>
#include <string.h>

bool seat_is_in_use(void)
{
    FILE *file = fopen("/run/systemd/seats/seat0", "re");
    if (!file)
        return false;
    bool is_active = false, is_graphical = false;
    for (char line[256]; fgets(line, sizeof line, file);) {
        is_active |= strncmp(line, "ACTIVE_UID=", strlen("ACTIVE_UID=")) == 0;
        is_graphical |= strcmp(line, "CAN_GRAPHICAL=1\n") == 0;
    }
    fclose(file);
    return is_active && is_graphical;
}
