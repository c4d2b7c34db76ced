#include "client/machines/scripts.h"

const char scripts_connect[] = {
#embed "copy.sh" suffix(, )
#embed "connect.sh" suffix(, )
    0};

const char scripts_remote[] = {
#embed "remote.sh" suffix(, )
    0};
