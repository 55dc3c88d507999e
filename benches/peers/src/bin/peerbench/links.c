// Preloaded into every replica of a run with a round trip; see links.rs.
//
// PEERBENCH_PROXIES lists pairs such as "25000:41234", separated by spaces. A connection to the
// first port of a pair goes to the second.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>

int connect(int fd, __CONST_SOCKADDR_ARG address, socklen_t length) {
    __typeof__(&connect) real = dlsym(RTLD_NEXT, "connect");
    if (address.__sockaddr__->sa_family != AF_INET) return real(fd, address, length);

    struct sockaddr_in target = *address.__sockaddr_in__;
    const char *pairs = getenv("PEERBENCH_PROXIES");
    unsigned short port, proxy;
    for (int used; pairs && sscanf(pairs, "%hu:%hu%n", &port, &proxy, &used) == 2; pairs += used) {
        if (ntohs(address.__sockaddr_in__->sin_port) == port) target.sin_port = htons(proxy);
    }
    return real(fd, &target, sizeof target);
}
