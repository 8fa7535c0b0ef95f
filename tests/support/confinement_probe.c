// SPDX-License-Identifier: GPL-3.0-or-later
// Prints what the seccomp filter of this process allows, one call a line. None of them is executed:
// a second filter diverts them to a thread, and the kernel prefers the first filter's denial.
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static const long kMark = 0x51445052;
static int listener;

static void *respond(void *unused)
{
    for (;;) {
        struct seccomp_notif call = {0};
        ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call);
        struct seccomp_notif_resp response = {.id = call.id, .val = kMark};
        ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
    }
    return unused;
}

static void probe(const char *kind, long label, long number, long argument)
{
    if (syscall(number, argument, 0L, 0L, 0L, 0L, number + kMark) == kMark)
        dprintf(STDOUT_FILENO, "%s %ld\n", kind, label);
}

int main(void)
{
    // The mark includes the call's number, so that one left in a register diverts no other call.
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_STMT(BPF_ALU | BPF_ADD | BPF_K, kMark),
        BPF_STMT(BPF_MISC | BPF_TAX, 0),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[5])),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_X, 0, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    const struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    listener =
        syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &filter);
    pthread_t thread;
    if (listener < 0 || pthread_create(&thread, NULL, respond, NULL) != 0)
        return 1;
    for (long number = 0; number < 512; ++number) {
        // No filter sees the calls of uprobes, which are in the gap below 424.
        if (number != SYS_write && (number < 335 || number >= 424))
            probe("call", number, number, 0);
    }
    for (long family = 0; family < 46; ++family)
        probe("socket", family, SYS_socket, family);
    for (long bit = 0; bit < 32; ++bit) {
        probe("clone", bit, SYS_clone, 1L << bit);
        probe("personality", bit, SYS_personality, 1L << bit);
    }
    return 0;
}
