// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/monitor/cgroups.h"
#include "agent/containers/native/monitor/commands.h"
#include "agent/containers/native/monitor/container_input.h"
#include "agent/containers/native/monitor/descriptor_passing.h"
#include "agent/containers/native/monitor/id_mapping.h"
#include "agent/containers/native/monitor/log_framer.h"
#include "agent/containers/native/monitor/output_copy.h"
#include "agent/containers/native/monitor/process.h"
#include "agent/containers/native/monitor/protocol.h"
#include "agent/containers/native/monitor/stop_notice.h"
#include "shared/base/layer_stack.h"

#include "shared/base/user_namespace.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/stat.h>

namespace qd::monitor {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;
using State = Status::State;

constexpr std::chrono::milliseconds kMinRestartDelay = 100ms;
constexpr std::chrono::milliseconds kMaxRestartDelay = 60s;
/// A run of this length resets the restart delay.
constexpr auto kStableRun = 10s;
constexpr size_t kReadBytes = 64 * 1024;
constexpr size_t kMaxErrorBytes = 4096;
constexpr int kCannotStart = 128;

int64_t wallMs()
{
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

std::chrono::seconds unitStopTimeout()
{
    const char *const text = getenv(kStopSecondsVariable);
    return std::chrono::seconds(text ? atoi(text) : kDefaultStopSeconds);
}

std::string withErrno(const std::string &what)
{
    return what + ": " + strerror(errno);
}

void logNotice(const std::string &text)
{
    writeFully(STDOUT_FILENO, LogFramer(kMonitorPriority).add(text + '\n'));
}

/// Whether the kernel has killed a process of the container for lack of memory.
bool hasOomKills(const std::string &id)
{
    const std::string name = kCgroupPrefix + id;
    const auto legacy = ownCgroup(":memory:");
    const std::string events = readSmallFile(
        legacy ? "/sys/fs/cgroup/memory" + *legacy + '/' + name + "/memory.oom_control"
               : "/sys/fs/cgroup" + ownCgroup("\n0::").value_or("") + "/../" + name +
                     "/memory.events");
    return events.find("\noom_kill ") != std::string::npos &&
           events.find("\noom_kill 0\n") == std::string::npos;
}

/// Mounts the root in a private mount namespace, so that the mount ends with the monitor however
/// that ends. Returns an error message, or nothing.
std::string prepareRoot(const SupervisorOptions &options)
{
    // prepareCgroups() unmounts a file system, which must never reach the node.
    const std::string marker = options.bundleDirectory + '/' + kSharesMountsMarker;
    const char *const isolated = access(marker.c_str(), F_OK) == 0 ? "/sys/fs/cgroup" : "/";
    if (unshare(CLONE_NEWNS) != 0 ||
        mount(nullptr, isolated, nullptr, MS_REC | MS_SLAVE, nullptr) != 0)
        return withErrno("Cannot create a mount namespace");
    const std::string &bundle = options.bundleDirectory;
    const FileDescriptor users(open((bundle + kUsersLink).c_str(), O_RDONLY | O_CLOEXEC));
    if (users.isValid()) {
        if (auto error = mapMounts(users.get(), bundle, options.dataDirectory); !error.empty())
            return error;
    }
    const std::string target = (users.isValid() ? kMappedDirectory : bundle + '/') + "rootfs";
    // Relative paths, because commas and colons have a meaning in these options.
    const std::string layers = lowerLayersOption(options.dataDirectory);
    const std::string paths = (layers.empty() ? "lowerdir=lower" : layers) +
                              ",upperdir=upper,workdir=work,index=off" + overlayAttributeOption();
    if (chdir(options.dataDirectory.c_str()) != 0 ||
        mount("overlay", target.c_str(), "overlay", 0, paths.c_str()) != 0)
        return withErrno("Cannot mount an overlay file system on " + options.dataDirectory);
    // The kernel falls back to a read-only mount if it cannot write the work directory.
    if (access(target.c_str(), W_OK) != 0)
        return "Cannot write to " + options.dataDirectory + "; is the disk full?";
    return {};
}

class Supervisor {
public:
    explicit Supervisor(SupervisorOptions options);
    int run();

private:
    struct Output {
        FileDescriptor pipe;
        LogFramer framer;
        OutputFrame::Kind kind;
    };

    bool start();
    void finishRun(int exitCode);
    bool shouldRestart() const;
    void waitForEvents();
    void waitForChild();
    void relay(Output &output, size_t maxBytes);
    void readCommands();
    void stop(std::chrono::seconds timeout);
    void setPaused(bool paused);
    Spawn runc(std::initializer_list<std::string> arguments) const;
    void publish(State state);

    const SupervisorOptions m_options;
    FileDescriptor m_events;
    FileDescriptor m_control;
    FileDescriptor m_signals;
    std::array<Output, 2> m_outputs{
        {{{}, LogFramer(kStandardOutputPriority), OutputFrame::Kind::StandardOutput},
         {{}, LogFramer(kStandardErrorPriority), OutputFrame::Kind::StandardError}}};
    OutputCopy m_copy;
    ContainerInput m_input;
    Status m_status;
    pid_t m_child = 0; ///< runc during a start, then the container's first process
    FileDescriptor m_childExit;
    bool m_hasChildExited = false;
    bool m_isStopping = false;
    /// When to kill the child or, without one, to restart.
    std::optional<Clock::time_point> m_deadline;
};

Supervisor::Supervisor(SupervisorOptions options)
    : m_options(std::move(options))
    , m_copy(m_options.bundleDirectory + '/' + kOutputFifo)
    , m_input(m_options.bundleDirectory + '/' + kInputFifo)
{
    const auto openFifo = [this](const char *name) {
        const std::string path = m_options.bundleDirectory + '/' + name;
        return FileDescriptor(open(path.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
    };
    m_control = openFifo(kControlFifo);
    m_events = openFifo(kEventsFifo);
    sigset_t stopSignals;
    sigemptyset(&stopSignals);
    sigaddset(&stopSignals, SIGTERM);
    sigaddset(&stopSignals, SIGINT);
    sigprocmask(SIG_BLOCK, &stopSignals, nullptr);
    m_signals = FileDescriptor(signalfd(-1, &stopSignals, SFD_NONBLOCK | SFD_CLOEXEC));
    signal(SIGPIPE, SIG_IGN);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    rlimit files{};
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
}

int Supervisor::run()
{
    m_status.error = m_events.isValid() ? prepareRoot(m_options) : "The container was removed";
    if (m_status.error.empty())
        prepareCgroups();
    if (!m_status.error.empty() || !start()) {
        logNotice(m_status.error);
        publish(State::Failed);
        return kCannotStart;
    }
    for (auto delay = kMinRestartDelay;; delay = std::min(2 * delay, kMaxRestartDelay)) {
        const auto began = Clock::now();
        if (m_child > 0) {
            waitForChild();
            if (m_isStopping)
                m_status.error = kStoppedNotice;
            finishRun(waitForExit(m_child));
        }
        if (!shouldRestart())
            break;
        if (Clock::now() - began >= kStableRun)
            delay = kMinRestartDelay;
        publish(State::Restarting);
        m_deadline = Clock::now() + delay;
        while ((m_deadline || m_copy.isBehind()) && !m_isStopping)
            waitForEvents();
        if (m_isStopping)
            break;
        ++m_status.restarts;
        if (!start()) {
            logNotice(m_status.error);
            finishRun(kCannotStart);
        }
    }
    m_copy.end();
    while (m_copy.isBehind() && (!m_isStopping || m_deadline))
        waitForEvents();
    publish(State::Exited);
    return m_isStopping ? 0 : m_status.exitCode;
}

/// runc exits once the container's process runs, and the monitor inherits that process.
bool Supervisor::start()
{
    Pipe out = makePipe();
    Pipe err = makePipe();
    const std::string pidFile = m_options.bundleDirectory + "/pid";
    Spawn spawn =
        runc({"run", "--detach", "--bundle", m_options.bundleDirectory, "--pid-file", pidFile});
    spawn.descriptors = {m_input.reader(), out.writer.get(), err.writer.get()};
    FileDescriptor listener;
    if (m_options.hasTerminal && chdir(m_options.bundleDirectory.c_str()) == 0) {
        listener = listenForTerminal();
        spawn.arguments.insert(spawn.arguments.end() - 1, {"--console-socket", kConsoleSocket});
    }
    const bool hasPipes = givePipesToContainer(m_options.bundleDirectory, spawn.descriptors);
    m_child = hasPipes ? spawnProcess(std::move(spawn)) : -1;
    if (m_child < 0) {
        m_status.error = withErrno("Cannot run " + m_options.container.program);
        return false;
    }
    setNonBlocking(out.reader);
    setNonBlocking(err.reader);
    waitForChild();
    const bool hasStarted = waitForExit(m_child) == 0;
    m_child = hasStarted ? atoi(readSmallFile(pidFile).c_str()) : 0;
    if (m_child <= 0) {
        m_status.error = readAvailable(err.reader.get(), kMaxErrorBytes);
        if (m_status.error.empty())
            m_status.error = m_isStopping ? "Stopped while starting" : "runc failed";
        return false;
    }
    if (m_options.hasTerminal) {
        out.reader = acceptTerminal(listener);
        setNonBlocking(out.reader);
        m_input.setTerminal(out.reader);
    }
    m_outputs[0].pipe = std::move(out.reader);
    m_outputs[1].pipe = std::move(err.reader);
    m_status.pid = m_child;
    m_status.exitCode = 0;
    m_status.startedMs = wallMs();
    m_status.finishedMs = 0;
    m_status.error.clear();
    publish(State::Running);
    if (m_isStopping)
        kill(m_child, m_deadline ? m_options.stopSignal : SIGKILL);
    return true;
}

void Supervisor::finishRun(int exitCode)
{
    constexpr size_t kMaxPipeBytes = 16 << 20;
    m_child = 0;
    m_status.pid = 0;
    m_status.exitCode = exitCode;
    m_status.finishedMs = wallMs();
    m_status.wasOomKilled = exitCode != 0 && hasOomKills(m_options.container.id);
    for (Output &output : m_outputs) {
        relay(output, kMaxPipeBytes);
        writeFully(STDOUT_FILENO, output.framer.flush());
        output.pipe.reset();
    }
    logNotice(exitMessage(m_status));
    // With --force, runc 1.2 and later sleep for 100 ms even if nothing runs.
    if (waitForExit(spawnProcess(runc({"delete"}))) != 0)
        waitForExit(spawnProcess(runc({"delete", "--force"})));
    while (waitpid(-1, nullptr, WNOHANG) > 0) { // runc's intermediate processes
    }
}

bool Supervisor::shouldRestart() const
{
    return !m_isStopping && (m_options.restartPolicy == "always" ||
                             (m_options.restartPolicy == "on-failure" && m_status.exitCode != 0));
}

void Supervisor::waitForChild()
{
    m_childExit = openProcess(m_child);
    m_hasChildExited = !m_childExit.isValid();
    while (!m_hasChildExited)
        waitForEvents();
    m_childExit.reset();
}

void Supervisor::waitForEvents()
{
    int timeoutMs = -1;
    if (m_deadline) {
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(*m_deadline - Clock::now());
        timeoutMs = int(std::clamp<int64_t>(left.count(), 0, kMaxRestartDelay.count()));
    }
    const bool isBehind = m_copy.isBehind(); // then the container's writes block
    pollfd watched[] = {
        {isBehind ? -1 : m_outputs[0].pipe.get(), POLLIN, 0},
        {isBehind ? -1 : m_outputs[1].pipe.get(), POLLIN, 0},
        {m_control.get(), POLLIN, 0},
        {m_signals.get(), POLLIN, 0},
        {m_childExit.get(), POLLIN, 0},
        {isBehind ? m_copy.descriptor() : -1, POLLOUT, 0},
        m_input.watched()};
    poll(watched, std::size(watched), timeoutMs);
    for (size_t i = 0; i < m_outputs.size(); ++i) {
        if (watched[i].revents & POLLIN)
            relay(m_outputs[i], kReadBytes);
        else if (watched[i].revents != 0)
            m_outputs[i].pipe.reset();
    }
    if (watched[5].revents != 0)
        m_copy.flush();
    if (watched[6].revents != 0)
        m_input.advance(watched[6].revents);
    if (watched[2].revents != 0)
        readCommands();
    if (watched[3].revents != 0 && !readAvailable(m_signals.get(), kReadBytes).empty())
        stop(unitStopTimeout());
    m_hasChildExited = watched[4].revents != 0;
    if (m_deadline && Clock::now() >= *m_deadline) {
        m_deadline.reset();
        if (m_child > 0)
            kill(m_child, SIGKILL);
    }
}

void Supervisor::relay(Output &output, size_t maxBytes)
{
    const std::string bytes = readAvailable(output.pipe.get(), maxBytes);
    if (bytes.empty())
        return;
    m_copy.add(output.kind, bytes);
    writeFully(STDOUT_FILENO, output.framer.add(bytes));
}

void Supervisor::readCommands()
{
    std::istringstream commands(readAvailable(m_control.get(), kReadBytes));
    for (std::string verb; commands >> verb;) {
        int seconds = 0;
        unsigned short columns = 0;
        unsigned short rows = 0;
        if (verb == "kill" || (verb == "stop" && commands >> seconds)) {
            stop(std::chrono::seconds(seconds));
        } else if (verb == "pause" || verb == "resume") {
            setPaused(verb == "pause");
        } else if (verb == "attach" && m_status.pid > 0) {
            m_copy = OutputCopy(m_options.bundleDirectory + '/' + kOutputFifo);
            publish(m_status.state);
        } else if (verb == "release-input") {
            m_input.release();
        } else if (verb == "resize" && commands >> columns >> rows) {
            m_input.resize(columns, rows);
        }
    }
}

void Supervisor::stop(std::chrono::seconds timeout)
{
    const auto deadline = Clock::now() + timeout;
    if (!m_isStopping || !m_deadline || deadline < *m_deadline)
        m_deadline = deadline;
    const bool isFirstRequest = !std::exchange(m_isStopping, true);
    if (m_status.pid > 0 && (isFirstRequest || timeout == 0s))
        kill(m_status.pid, timeout == 0s ? SIGKILL : m_options.stopSignal);
    if (m_status.state == State::Paused) // a frozen process handles no signal
        setPaused(false);
}

void Supervisor::setPaused(bool paused)
{
    const FileDescriptor errors(memfd_create("runc-errors", MFD_CLOEXEC));
    Spawn spawn = runc({paused ? "pause" : "resume"});
    spawn.descriptors = {-1, -1, errors.get()};
    const bool succeeded = waitForExit(spawnProcess(std::move(spawn))) == 0;
    lseek(errors.get(), 0, SEEK_SET);
    m_status.error = succeeded ? std::string() : readAvailable(errors.get(), kMaxErrorBytes);
    const State target = paused ? State::Paused : State::Running;
    publish(succeeded ? target : m_status.state);
}

Spawn Supervisor::runc(std::initializer_list<std::string> arguments) const
{
    const RuncContainer &container = m_options.container;
    Spawn spawn;
    // With a log file, runc prints only its fatal error to stderr, and without log fields.
    spawn.arguments = {container.program, "--root", container.stateDirectory, "--log", "/dev/null"};
    spawn.arguments.insert(spawn.arguments.end(), arguments);
    spawn.arguments.push_back(container.id);
    spawn.environment.emplace_back("GOGC=400"); // runc then ends before its first collection
    return spawn;
}

void Supervisor::publish(State state)
{
    m_status.state = state;
    ++m_status.serial;
    const std::string text = formatStatus(m_status);
    const auto save = [&text](const std::string &directory) {
        if (!replaceFile(directory + '/' + kStatusFile, text))
            logNotice(withErrno("Cannot save the container's status in " + directory));
    };
    save(m_options.bundleDirectory);
    writeFully(m_events.get(), "\n");
    if (state != State::Failed)
        save(m_options.dataDirectory);
}

} // namespace

int supervise(SupervisorOptions options)
{
    return Supervisor(std::move(options)).run();
}

} // namespace qd::monitor
