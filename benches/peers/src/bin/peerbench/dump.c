// Preloaded into every replica that runs under callgrind; see counting.rs.
//
// The standard input is a socket. For each byte on it, a thread makes callgrind dump its profile,
// and then returns the byte.

#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

static void *serve(void *unused) {
    char byte;
    while (read(STDIN_FILENO, &byte, 1) == 1) {
        // Callgrind dumps before this function.
        getppid();
        if (write(STDIN_FILENO, &byte, 1) != 1) break;
    }
    return unused;
}

__attribute__((constructor)) static void start(void) {
    pthread_t thread;
    if (pthread_create(&thread, NULL, serve, NULL) != 0) abort();
}
