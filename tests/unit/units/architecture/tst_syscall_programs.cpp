// SPDX-License-Identifier: GPL-3.0-or-later
// Interprets the seccomp filters of units, because qemu-user cannot install one and a test cannot
// count on 32-bit programs.
#include "agent/units/driver/exec/syscall_programs.h"
#include "tests/support/proof.h"

#include <array>
#include <bit>
#include <fcntl.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <seccomp.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>

using namespace qd::units;

namespace {

#ifdef __aarch64__
constexpr uint32_t kOwn = SCMP_ARCH_AARCH64;
constexpr uint32_t kOwn32Bit = SCMP_ARCH_ARM;
const QString kOwnName = QStringLiteral("arm64");
const QString kOwn32BitName = QStringLiteral("arm");
#else
constexpr uint32_t kOwn = SCMP_ARCH_X86_64;
constexpr uint32_t kOwn32Bit = SCMP_ARCH_X86;
const QString kOwnName = QStringLiteral("x86-64");
const QString kOwn32BitName = QStringLiteral("x86");
#endif
constexpr uint32_t kAllow = SCMP_ACT_ALLOW;
constexpr uint32_t kDeny = SCMP_ACT_ERRNO(EPERM);
constexpr uint32_t kKill = SCMP_ACT_KILL_PROCESS;

uint32_t interpret(const SyscallProgram &program, const seccomp_data &call)
{
    const auto words = std::bit_cast<std::array<uint32_t, sizeof call / 4>>(call);
    uint32_t value = 0;
    for (size_t next = 0;;) {
        const sock_filter step = program.at(next++);
        if (step.code == (BPF_RET | BPF_K))
            return step.k;
        if (step.code == (BPF_LD | BPF_W | BPF_ABS))
            value = words.at(step.k / 4);
        else if (step.code == (BPF_ALU | BPF_AND))
            value &= step.k;
        else if (step.code == (BPF_JMP | BPF_JA))
            next += step.k;
        else if (step.code == (BPF_JMP | BPF_JEQ))
            next += value == step.k ? step.jt : step.jf;
        else if (step.code == (BPF_JMP | BPF_JGT))
            next += value > step.k ? step.jt : step.jf;
        else if (step.code == (BPF_JMP | BPF_JGE))
            next += value >= step.k ? step.jt : step.jf;
        else
            qFatal("unknown BPF instruction %d", step.code);
    }
}

/// The strictest action of the sandbox's filters for one call.
uint32_t verdict(
    const Sandbox &sandbox, uint32_t architecture, const char *name,
    std::initializer_list<quint64> arguments = {})
{
    seccomp_data call{seccomp_syscall_resolve_name_arch(architecture, name), architecture};
    std::ranges::copy(arguments, call.args);
    const auto programs = syscallPrograms(sandbox);
    if (!programs || call.nr < 0)
        qFatal("%s: %s", name, programs ? "no such call" : qPrintable(programs.error().text()));
    auto action = int32_t(kAllow);
    for (const SyscallProgram &program : *programs)
        action = std::min(action, int32_t(interpret(program, call)));
    return uint32_t(action);
}

} // namespace

class TestSyscallPrograms : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void initTestCase()
    {
        constexpr unsigned levelWithKillProcess = 3;
        if (seccomp_api_get() < levelWithKillProcess) // under qemu-user
            QCOMPARE(seccomp_api_set(levelWithKillProcess), 0);
    }

    void anAllowListMayNameCallsThatTheArchitectureLacks()
    {
        Sandbox sandbox;
        addSyscalls(sandbox.syscalls.filter, "open openat fork clone poll ppoll", "@default");
        for (const char *name : {"openat", "clone", "ppoll", "execve", "rt_sigreturn"})
            QCOMPARE(verdict(sandbox, kOwn, name), kAllow);
        QCOMPARE(verdict(sandbox, kOwn32Bit, "open"), kAllow);
        QCOMPARE(verdict(sandbox, kOwn, "mount"), kKill);
        QCOMPARE(verdict(sandbox, kOwn32Bit, "mount"), kKill);
    }

    void onlyTheNamedArchitecturesMayCall()
    {
        Sandbox sandbox;
        for (const QString &name : {QStringLiteral("native"), kOwnName, kOwn32BitName}) {
            sandbox.syscalls.architectures = QStringList{name};
            QCOMPARE(verdict(sandbox, kOwn, "getpid"), kAllow);
            QCOMPARE(verdict(sandbox, kOwn32Bit, "getpid"), name == kOwn32BitName ? kAllow : kKill);
        }
    }

    void writableCodeIsDeniedTo32BitProgramsToo()
    {
        Sandbox sandbox;
        sandbox.syscalls.noWriteExecute = true;
        for (const auto &[architecture, map] : {std::pair(kOwn, "mmap"), {kOwn32Bit, "mmap2"}}) {
            QCOMPARE(verdict(sandbox, architecture, map, {0, 1, PROT_WRITE | PROT_EXEC}), kDeny);
            QCOMPARE(verdict(sandbox, architecture, map, {0, 1, PROT_READ | PROT_EXEC}), kAllow);
            QCOMPARE(verdict(sandbox, architecture, "mprotect", {0, 1, PROT_EXEC}), kDeny);
        }
    }

    void argumentsAreReadFromTheirPlaces()
    {
        Sandbox sandbox;
        sandbox.syscalls.namespaces = 0;
        sandbox.syscalls.noSuidSgid = true;
        for (const uint32_t architecture : {kOwn, kOwn32Bit}) {
            QCOMPARE(verdict(sandbox, architecture, "clone", {CLONE_NEWNET}), kDeny);
            QCOMPARE(verdict(sandbox, architecture, "clone", {CLONE_VM, CLONE_NEWNET}), kAllow);
            QCOMPARE(verdict(sandbox, architecture, "openat", {0, 0, O_CREAT, S_ISUID}), kDeny);
            QCOMPARE(verdict(sandbox, architecture, "openat", {0, 0, O_CREAT, S_IRWXU}), kAllow);
        }
    }

    void addressFamiliesAreRestricted()
    {
        Sandbox sandbox;
        addFamilies(sandbox.syscalls.families, "AF_UNIX");
        QCOMPARE(verdict(sandbox, kOwn, "socket", {AF_UNIX}), kAllow);
        QCOMPARE(verdict(sandbox, kOwn, "socket", {AF_INET}), SCMP_ACT_ERRNO(EAFNOSUPPORT));
#ifdef __aarch64__ // x86 programs have socketcall(), whose arguments no filter sees
        QCOMPARE(verdict(sandbox, kOwn32Bit, "socket", {AF_INET}), SCMP_ACT_ERRNO(EAFNOSUPPORT));
#endif
    }
};

QD_TEST_MAIN(TestSyscallPrograms)
#include "tst_syscall_programs.moc"
