#ifndef COMMON_SYSTEM_WINDOWS_ARPA_INET_H
#define COMMON_SYSTEM_WINDOWS_ARPA_INET_H

#include <winsock2.h>
#include <ws2tcpip.h>

#endif
