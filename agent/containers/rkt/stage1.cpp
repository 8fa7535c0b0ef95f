// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/stage1.h"

#include "agent/containers/native/monitor/cgroups.h"
#include "agent/containers/native/monitor/descriptor_passing.h"
#include "agent/containers/native/network_sandbox.h"
#include "agent/containers/rkt/metadata_service.h"
#include "agent/containers/rkt/pod_namespaces.h"
#include "agent/containers/rkt/pod_terminal.h"

#include <QDeadlineTimer>
#include <array>
#include <sys/prctl.h>
#include <sys/signalfd.h>

namespace qd::appc {
namespace {

constexpr size_t kRelayBytes = 1 << 20; ///< the largest pipe
constexpr int kCannotStartApp = 125;

/// Each step of an app is a runc container on the same root.
class Stage1 {
public:
    explicit Stage1(Pod pod);
    Result<int> run();

private:
    enum class Step { New, PreStart, Listening, Main, PostStop, Done };

    struct Member {
        AppRecord *app = nullptr;
        Step step = Step::New;
        /// Standard output, standard error, and the terminal, which has no writer here.
        std::array<monitor::Pipe, 3> outputs{monitor::makePipe(), monitor::makePipe(), {}};
        std::vector<FileDescriptor> sockets;
        FileDescriptor log;
    };

    Result<void> setUp();
    Result<void> connectNetwork();
    void advance(Member &member, int exitCode);
    Result<void> launch(Member &member, const QStringList &handler);
    void waitForEvents();
    void handleSignals();
    void relay(Member &member, size_t stream);
    void stop(int signal);

    Pod m_pod;
    QThreadPool m_workers;
    nativeruntime::NodeNetwork m_node;
    nativeruntime::NetworkSandbox m_sandbox;
    nativeruntime::SandboxAccess m_access;
    PodTerminal m_terminal;
    PodInit m_init;
    FileDescriptor m_signals;
    std::vector<Member> m_members;
    QDeadlineTimer m_killTime{QDeadlineTimer::Forever};
    bool m_isStopping = false;
    int m_exitStatus = 0;
};

Stage1::Stage1(Pod pod)
    : m_pod(std::move(pod))
    , m_sandbox(m_pod.networkLayout(), m_workers, m_node, m_pod.uuid, m_pod.record.sandbox)
    , m_terminal(m_pod.record.interactive)
{
    sigset_t handled;
    sigemptyset(&handled);
    for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGCHLD, SIGWINCH, kKillPodSignal})
        sigaddset(&handled, number);
    sigprocmask(SIG_BLOCK, &handled, nullptr);
    m_signals = FileDescriptor(signalfd(-1, &handled, SFD_NONBLOCK | SFD_CLOEXEC));
    signal(SIGPIPE, SIG_IGN);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
}

Result<int> Stage1::run()
{
    const auto ready = setUp();
    if (ready) {
        for (Member &member : m_members)
            advance(member, 0);
        while (std::ranges::any_of(
            m_members, [](const Member &each) { return each.step != Step::Done; }))
            waitForEvents();
    }
    m_init.lifeline.reset();
    if (m_pod.record.registers)
        unregisterPod(m_pod.uuid);
    const auto released = runToEnd(m_sandbox.release());
    m_pod.record.released = released.has_value();
    m_pod.record.finished = QDateTime::currentDateTimeUtc();
    for (const auto &done : {released, m_pod.save()}) {
        if (!done)
            printWarnings({done.error().text()});
    }
    while (waitpid(-1, nullptr, 0) > 0) { // process 1 ends after all others
    }
    return ready.map([this] { return m_exitStatus; });
}

Result<void> Stage1::setUp()
{
    // The mounts end with this process, however it ends.
    if (unshare(CLONE_NEWNS) != 0 || mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0)
        return systemError(u"cannot create a mount namespace for", m_pod.uuid);
    monitor::prepareCgroups();
    QD_TRY(startPodInit(m_pod).map([this](PodInit &&init) { m_init = std::move(init); }));
    QD_TRY(connectNetwork());
    for (AppRecord &app : m_pod.record.apps) {
        QD_TRY(mountAppRoot(m_pod, app));
        app.launch.terminal = m_pod.record.interactive && m_terminal.isTerminal();
        Member &member = m_members.emplace_back();
        member.app = &app;
        for (const monitor::Pipe &pipe : member.outputs)
            monitor::setNonBlocking(pipe.reader);
        QD_TRY(openAppSockets(app, m_access.namespacePath)
                   .map([&member](std::vector<FileDescriptor> &&sockets) {
                       member.sockets = std::move(sockets);
                   }));
    }
    return {};
}

Result<void> Stage1::connectNetwork()
{
    const QString &network = m_pod.record.sandbox.network;
    QD_TRY(makeDirectory(kAgentRunDirectory, 0755));
    m_sandbox.requestAddress(m_pod.record.address);
    QD_TRY(runToEnd(m_sandbox.create()));
    QD_TRY(runToEnd(m_sandbox.connect()));
    m_pod.record.address = m_sandbox.address();
    m_access = m_sandbox.access();
    m_access.readyHook.clear();
    if (network == u"none")
        m_access.namespacePath = m_init.namespacePath("net");
    if (!m_pod.record.registers)
        return {};
    const auto url = registerPod(
        m_pod, network == u"host"
                   ? "127.0.0.1"
                   : m_node.firewallRange.value_or(nativeruntime::AddressRange()).gateway);
    QD_TRY(url);
    for (AppRecord &app : m_pod.record.apps)
        app.launch.process.environment = nativeruntime::mergeEnvironment(
            app.launch.process.environment, {"AC_METADATA_URL=" + *url});
    return {};
}

/// Ends the current step with `exitCode`, and starts the next one that has work.
void Stage1::advance(Member &member, int exitCode)
{
    AppRecord &app = *member.app;
    for (app.pid = 0; app.pid == 0 && member.step != Step::Done;) {
        if (member.step == Step::Main || (exitCode != 0 && app.exitCode.value_or(0) == 0))
            app.exitCode = exitCode;
        if (exitCode != 0 && !m_isStopping) {
            m_exitStatus = exitCode;
            stop(SIGTERM);
        }
        const bool skipsProgram = m_isStopping && member.step < Step::Main;
        member.step = skipsProgram ? Step::Done : Step(int(member.step) + 1);
        if (member.step == Step::Listening && !member.sockets.empty())
            break;
        const QStringList handler = member.step == Step::PreStart   ? app.preStart
                                    : member.step == Step::PostStop ? app.postStop
                                                                    : QStringList();
        const auto launched = member.step == Step::Main || !handler.isEmpty()
                                  ? launch(member, handler)
                                  : Result<void>();
        if (!launched)
            printNote("rkt: app " + app.name + ": " + launched.error().text());
        exitCode = launched ? 0 : kCannotStartApp;
    }
    if (m_isStopping && m_killTime.isForever())
        m_killTime.setRemainingTime(kPodStopTimeout);
    if (const auto saved = m_pod.save(); !saved)
        printWarnings({saved.error().text()});
}

/// runc exits once the process runs, and stage1 inherits that process.
Result<void> Stage1::launch(Member &member, const QStringList &handler)
{
    AppRecord &app = *member.app;
    const QString bundle = m_pod.runtimeLayout().bundle(app.id);
    QD_TRY(writeFile(bundle + "/config.json", appConfig(m_pod, app, handler, m_init, m_access)));
    if (chdir(QFile::encodeName(bundle)) != 0)
        return systemError(u"cannot open", bundle);
    const bool isMain = handler.isEmpty();
    const bool hasTerminal = isMain && app.launch.terminal;
    auto input =
        isMain && m_pod.record.interactive && !hasTerminal ? monitor::makePipe() : monitor::Pipe();
    const FileDescriptor listener = hasTerminal ? monitor::listenForTerminal() : FileDescriptor();
    QStringList arguments = m_pod.runc() << "run"
                                         << "--detach"
                                         << "--pid-file"
                                         << "pid";
    if (hasTerminal)
        arguments << "--console-socket" << monitor::kConsoleSocket;
    monitor::Spawn spawn{
        .descriptors = {
            input.reader.get(), member.outputs[0].writer.get(), member.outputs[1].writer.get()}};
    const auto sockets = isMain ? std::exchange(member.sockets, {}) : std::vector<FileDescriptor>();
    for (const FileDescriptor &socket : sockets)
        spawn.descriptors.push_back(socket.get());
    spawn.arguments = nativeruntime::toStdStrings(
        arguments << "--preserve-fds" << QString::number(sockets.size()) << app.id);
    if (monitor::waitForExit(monitor::spawnProcess(std::move(spawn))) == 0)
        app.pid = atoi(monitor::readSmallFile("pid").c_str());
    if (app.pid == 0) {
        relay(member, 1);
        return fail(
            code::io,
            "cannot start " + quoted((isMain ? app.launch.process.arguments : handler).first()));
    }
    if (hasTerminal) {
        member.outputs[2].reader = monitor::acceptTerminal(listener);
        input.writer = FileDescriptor(fcntl(member.outputs[2].reader.get(), F_DUPFD_CLOEXEC, 0));
    }
    if (input.writer.isValid())
        m_terminal.attach(std::move(input.writer));
    return {};
}

void Stage1::waitForEvents()
{
    std::vector<pollfd> watched{{m_signals.get(), POLLIN, 0}, m_terminal.watched()};
    std::vector<std::pair<Member *, size_t>> sources(watched.size());
    for (Member &member : m_members) {
        const size_t streams = member.outputs.size();
        for (size_t i = 0;
             i < streams + (member.step == Step::Listening ? member.sockets.size() : 0); ++i) {
            watched.push_back(
                {(i < streams ? member.outputs[i].reader : member.sockets[i - streams]).get(),
                 POLLIN, 0});
            sources.emplace_back(&member, i);
        }
    }
    poll(watched.data(), watched.size(), int(m_killTime.remainingTime()));
    if (watched[1].revents != 0 && m_terminal.advance())
        stop(SIGTERM);
    for (size_t i = 2; i < watched.size(); ++i) {
        const auto [member, stream] = sources[i];
        if (watched[i].revents != 0 && stream < member->outputs.size())
            relay(*member, stream);
        else if (watched[i].revents != 0 && member->step == Step::Listening)
            advance(*member, 0);
    }
    if (m_killTime.hasExpired())
        stop(SIGKILL);
    if (watched[0].revents != 0)
        handleSignals();
}

void Stage1::handleSignals()
{
    for (signalfd_siginfo info{}; read(m_signals.get(), &info, sizeof info) > 0;) {
        if (info.ssi_signo == SIGWINCH)
            m_terminal.copyWindowSize();
        else if (info.ssi_signo != SIGCHLD)
            stop(info.ssi_signo == kKillPodSignal ? SIGKILL : SIGTERM);
    }
    for (siginfo_t child{};
         waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) == 0 && child.si_pid != 0;) {
        const int exitCode = monitor::waitForExit(child.si_pid);
        for (Member &member : m_members) {
            if (member.app->pid != child.si_pid)
                continue;
            ignore(runProgram(
                {m_pod.runc() << "delete"
                              << "--force" << member.app->id}));
            for (size_t stream = 0; stream < member.outputs.size(); ++stream)
                relay(member, stream);
            advance(member, exitCode);
        }
    }
}

void Stage1::relay(Member &member, size_t stream)
{
    FileDescriptor &source = member.outputs[stream].reader;
    errno = 0;
    const std::string bytes = monitor::readAvailable(source.get(), kRelayBytes);
    if (errno == EIO) // the terminal has been closed
        source.reset();
    if (bytes.empty())
        return;
    monitor::writeFully(stream == 1 ? STDERR_FILENO : STDOUT_FILENO, bytes);
    const QByteArray path = QFile::encodeName(m_pod.appPath(*member.app) + "/log");
    if (lseek(member.log.get(), 0, SEEK_CUR) >= kMaxAppLogBytes && rename(path, path + ".1") == 0)
        member.log.reset();
    if (!member.log.isValid())
        member.log = FileDescriptor(open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    if (!m_pod.record.interactive) // a session may show what the user types
        monitor::writeFully(member.log.get(), bytes);
}

void Stage1::stop(int signal)
{
    if (std::exchange(m_isStopping, true) && signal != SIGKILL)
        return;
    m_killTime.setRemainingTime(kPodStopTimeout);
    for (Member &member : m_members) {
        const pid_t pid = member.app->pid;
        if (member.step == Step::Listening)
            member.step = Step::Done;
        // An interactive shell ignores SIGTERM.
        if (pid > 0 && (member.step != Step::PostStop || signal == SIGKILL))
            kill(pid, signal == SIGTERM && member.app->launch.terminal ? SIGHUP : signal);
    }
}

} // namespace

Result<int> runStage1(const Pod &pod)
{
    return Stage1(pod).run();
}

} // namespace qd::appc
