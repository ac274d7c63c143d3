/* Usage: terminal LINE PROGRAM [ARGUMENT...]
 *
 * Runs a program on a pseudo-terminal, types one line, and prints what the program writes. */
#define _XOPEN_SOURCE 700
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

static int checked(int result, const char *call) {
    if (result < 0) {
        perror(call);
        exit(2);
    }
    return result;
}

int main(int count, char **arguments) {
    if (count < 3) return 2;

    int master = checked(posix_openpt(O_RDWR | O_NOCTTY), "posix_openpt");
    checked(grantpt(master), "grantpt");
    checked(unlockpt(master), "unlockpt");
    int terminal = checked(open(ptsname(master), O_RDWR | O_NOCTTY | O_CLOEXEC), "open");
    checked(dprintf(master, "%s\n", arguments[1]), "dprintf");

    if (checked(fork(), "fork") == 0) {
        close(master);
        for (int stream = 0; stream < 3; stream++) checked(dup2(terminal, stream), "dup2");
        checked(execv(arguments[2], arguments + 2), "execv");
    }
    close(terminal);

    /* The read fails when the program has closed the terminal. */
    char buffer[4096];
    for (ssize_t length; (length = read(master, buffer, sizeof buffer)) > 0;)
        fwrite(buffer, 1, length, stdout);

    int status;
    checked(wait(&status), "wait");
    return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}
