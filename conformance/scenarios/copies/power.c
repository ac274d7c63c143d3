/* An LD_PRELOAD library for power.py. After each sync it appends "INODE SIZE" to $POWER_SYNCS, with the size before the sync.
 * The process reads its boot id from $POWER_BOOT_ID.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static void record(const struct stat *file) {
  int out = (int)syscall(SYS_openat, AT_FDCWD, getenv("POWER_SYNCS"), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  if (dprintf(out, "%llu %lld\n", (unsigned long long)file->st_ino, (long long)file->st_size) < 0) abort();
  close(out);
}

static int recorded_sync(long call, int fd) {
  struct stat before;
  if (fstat(fd, &before) || syscall(call, fd)) return -1;
  record(&before);
  return 0;
}

int fsync(int fd) { return recorded_sync(SYS_fsync, fd); }
int fdatasync(int fd) { return recorded_sync(SYS_fdatasync, fd); }

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  mode_t mode = (flags & (O_CREAT | O_TMPFILE)) ? va_arg(rest, mode_t) : 0;
  va_end(rest);
  if (!strcmp(path, "/proc/sys/kernel/random/boot_id")) path = getenv("POWER_BOOT_ID");
  int fd = (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
  /* A new file can have the inode of a deleted one. */
  struct stat file;
  if (fd >= 0 && (flags & O_CREAT) && !fstat(fd, &file) && file.st_size == 0) record(&file);
  return fd;
}
