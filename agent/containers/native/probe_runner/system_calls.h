// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <sys/syscall.h>

/// What replaces the C library: system calls, and an entry point that calls serveProbes() with the
/// initial stack.
namespace qd::proberunner {

#if defined(__x86_64__)
asm(".text; .globl _start; _start: mov %rsp, %rdi; call serveProbes");

inline long enterKernel(long number, long a = 0, long b = 0, long c = 0, long d = 0)
{
    asm volatile("mov %4, %%r10; syscall"
                 : "+a"(number)
                 : "D"(a), "S"(b), "d"(c), "r"(d)
                 : "rcx", "r10", "r11", "memory");
    return number;
}
#elif defined(__aarch64__)
asm(".text; .balign 4; .globl _start; _start: mov x0, sp; bl serveProbes");

inline long enterKernel(long number, long a = 0, long b = 0, long c = 0, long d = 0)
{
    asm volatile("mov x8, %0; mov x0, %1; mov x1, %2; mov x2, %3; mov x3, %4; svc 0; mov %0, x0"
                 : "+r"(number)
                 : "r"(a), "r"(b), "r"(c), "r"(d)
                 : "x0", "x1", "x2", "x3", "x8", "memory");
    return number;
}
#else
#error "The probe runner supports only x86-64 and arm64"
#endif

/// Returns the negated errno on failure. Of the first four arguments, the omitted ones are 0.
template <class... Arguments>
long call(long number, Arguments... arguments)
{
    return enterKernel(number, long(arguments)...);
}

} // namespace qd::proberunner
