// Stands in for `git` on a node's PATH. Runs REAL_GIT, and appends a line to the file GIT_TIMES:
// processor microseconds, peak resident kilobytes, and the arguments.
#include <stdio.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

int main(int count, char** arguments) {
  const pid_t child = fork();
  if (child == 0) {
    execv(REAL_GIT, arguments);
    _exit(127);
  }
  close(STDIN_FILENO);  // The node must notice when Git closes its pipes.
  close(STDOUT_FILENO);
  int status = 0;
  struct rusage used;
  if (child < 0 || wait4(child, &status, 0, &used) < 0) {
    return 127;
  }
  FILE* const times = fopen(GIT_TIMES, "a");
  if (times == NULL) {
    return 127;
  }
  const long seconds = used.ru_utime.tv_sec + used.ru_stime.tv_sec;
  fprintf(times, "%ld %ld", seconds * 1000000 + used.ru_utime.tv_usec + used.ru_stime.tv_usec,
          used.ru_maxrss);
  for (int i = 1; i < count; ++i) {
    fprintf(times, " %s", arguments[i]);
  }
  fputc('\n', times);
  fclose(times);
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
