/* The system calls on a process's descriptor. glibc wraps them only from 2.36 on. */
#pragma once

#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* See waitid(2). */
#ifndef P_PIDFD
#define P_PIDFD ((idtype_t)3)
#endif

/* See pidfd_open(2). */
static inline int pidfd_open(pid_t pid, unsigned flags)
{
	return (int)syscall(SYS_pidfd_open, pid, flags);
}

/* See pidfd_send_signal(2). */
static inline int pidfd_send_signal(int fd, int number, siginfo_t *info, unsigned flags)
{
	return (int)syscall(SYS_pidfd_send_signal, fd, number, info, flags);
}
