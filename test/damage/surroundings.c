// A library for LD_PRELOAD that lets many copies of one cluster run on a busy machine.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

// With PORT_7081=9000 in the environment, a connection to port 7081 goes to port 9000. So the nodes
// of each copy keep the addresses of the template: a new address would be a second fault.
int connect(int fd, __CONST_SOCKADDR_ARG address, socklen_t size) {
  struct sockaddr_in translated;
  if (address.__sockaddr__->sa_family == AF_INET) {
    translated = *address.__sockaddr_in__;
    char name[sizeof "PORT_65535"];
    snprintf(name, sizeof name, "PORT_%hu", ntohs(translated.sin_port));
    const char* const port = getenv(name);
    if (port != NULL) {
      translated.sin_port = htons(atoi(port));
      address.__sockaddr_in__ = &translated;
    }
  }
  return ((__typeof__(&connect))dlsym(RTLD_NEXT, "connect"))(fd, address, size);
}

// The server lowers the priority of repacks and checks. Beside other tests they would take minutes.
int setpriority(__priority_which_t which, id_t process, int priority) {
  return 0;
}
