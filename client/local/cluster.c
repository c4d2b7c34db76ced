/* See cluster.h. */
#include "client/local/cluster.h"

#include "client/results/folder_path.h"
#include "common/base/disk.h"
#include "common/base/random.h"
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PORT_FILE SWEEP_NAME "/port"

/* These ports lie below those that Linux gives to outgoing connections. */
enum { FIRST_PORT = 20000, PORT_COUNT = 12000, ATTEMPTS = 20 };

static bool is_port_free(const char *host, unsigned long port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    if (port == 0 || port > UINT16_MAX || inet_pton(AF_INET, host, &address.sin_addr) != 1)
        return false;
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)); /* as ZeroMQ does */
    const bool is_free = bind(fd, (const struct sockaddr *)&address, sizeof address) == 0;
    close(fd);
    return is_free;
}

/* Returns 0 if there was no earlier sweep. */
static unsigned long read_previous_port(const char *folder)
{
    struct buf text AUTO_FINI = {0};
    folder_path_read(folder, PORT_FILE, 16, &text);
    const unsigned long port = strtoul(buf_text(&text), NULL, 10);
    return port;
}

int cluster_init(struct cluster *cluster, const char *folder, const char *host, struct err *err)
{
    char path[PATH_MAX], line[16];
    unsigned long port = read_previous_port(folder);
    for (int attempt = 0; !is_port_free(host, port); attempt++) {
        if (attempt == ATTEMPTS)
            return err_set(err, ERR_OTHER, "the broker finds no free port on %.40s", host);
        port = FIRST_PORT + random_u64() % PORT_COUNT;
    }
    cluster->port = (unsigned)port;
    snprintf(cluster->listen, sizeof cluster->listen, "tcp://%.40s:%u", host, cluster->port);
    folder_path_join(folder, SWEEP_NAME "/keys", cluster->keys);
    snprintf(line, sizeof line, "%u\n", cluster->port);
    return disk_write_file(&disk_system, folder_path_join(folder, PORT_FILE, path), line,
                           strlen(line), DISK_SHARED, err);
}

void cluster_announce(const struct cluster *cluster)
{
    printf("%u\n", cluster->port);
    fflush(stdout);
}
