// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/probe_runners.h"

#include "agent/containers/native/blocking.h"
#include "agent/containers/native/exec_attachment.h"
#include "agent/containers/native/instance.h"
#include "agent/containers/native/monitor/descriptor_passing.h"
#include "agent/containers/native/probe_runner/messages.h"
#include "agent/containers/native/root_directory.h"
#include "shared/async/async.h"
#include "shared/base/log.h"

#include <sys/ioctl.h>

namespace qd::nativeruntime {
namespace {

constexpr std::chrono::seconds kRunnerStartTimeout{60};
/// A container that keeps losing its runner then costs little more than one that has none.
constexpr qint64 kRunnerRetryMs = 300'000;

/// Also ends after the timeout.
Task<> awaitReadable(int file, std::chrono::milliseconds timeout)
{
    QSocketNotifier notifier(file, QSocketNotifier::Read);
    QTimer timer;
    timer.setTimerType(Qt::PreciseTimer);
    timer.start(timeout);
    QObject::connect(&notifier, &QSocketNotifier::activated, [&] {
        notifier.setEnabled(false);
        timer.start(0);
    });
    auto woken = fromCallback<void>(
        [&timer](const auto &done) { timer.callOnTimeout([done] { done(Result<void>()); }); });
    co_return co_await woken;
}

Result<Credentials> currentUser(int pid, const QString &spec)
{
    QD_TRY_ASSIGN(root, RootDirectory::open(QStringLiteral("/proc/%1/root").arg(pid)));
    return root->lookUpUser(spec);
}

bool isPipeEmpty(const FileDescriptor &pipe)
{
    int size = 0;
    return ioctl(pipe.get(), FIONREAD, &size) == 0 && size == 0;
}

} // namespace

struct ProbeRunners::Runner {
    Services &services;
    QString containerId;
    Credentials user;
    std::shared_ptr<ExecDescriptors> pipes;
    int pid = 0;
    bool isBusy = false; ///< it owes a response

    /// The pipes stay open meanwhile, or the runner would exit and its child could not be found.
    ~Runner()
    {
        if (!isBusy)
            return;
        const Program killer{
            {services.layout.monitorProgram, "kill-probe", containerId, QString::number(pid)}};
        services.workers.start([killer, open = pipes] {
            ignore(runProgram(killer)); // then the runner itself kills the process group
        });
    }

    Task<std::optional<ProbeOutput>> exchange(QByteArray request, std::chrono::milliseconds timeout)
    {
        isBusy = true;
        if (!isPipeEmpty(pipes->output) ||
            !monitor::writeFully(pipes->input.get(), request.toStdString()))
            co_return std::nullopt;
        QD_CO_TRY(co_await awaitReadable(pipes->output.get(), timeout));
        QByteArray bytes(sizeof(proberunner::Response), '\0');
        const ssize_t size = read(pipes->output.get(), bytes.data(), size_t(bytes.size()));
        // If the request is unread, the runner is stopped, and the command has not had its time.
        if (size < 0 && isPipeEmpty(pipes->input))
            co_return fail(
                code::deadline, QStringLiteral("timed out after %1s").arg(timeout.count() / 1000));
        bytes.truncate(size);
        const auto output = decodeProbeResponse(bytes);
        isBusy = !output;
        co_return output;
    }
};

ProbeRunners::ProbeRunners(Services &services, Record record, int pid)
    : m_services(services)
    , m_record(std::move(record))
    , m_pid(pid)
{
    std::signal(SIGPIPE, SIG_IGN); // the container may kill a runner
}

ProbeRunners::~ProbeRunners() = default;

Task<std::optional<ProbeOutput>>
ProbeRunners::run(QStringList command, std::chrono::milliseconds timeout)
{
    const auto self = shared_from_this(); // the container may exit meanwhile
    const Process &process = m_record.launch.process;
    const QByteArray request = encodeProbeRequest(process, command);
    if (request.isEmpty() || m_services.clock.monotonicMs() < m_retryAtMs)
        co_return std::nullopt;
    // Each time, because entrypoints edit the account files.
    const auto user = co_await inWorker(m_services.workers, currentUser, m_pid, process.user);
    if (!user || !allowsProbeRunner(m_record, *user))
        co_return std::nullopt;
    auto runner = co_await take(*user);
    if (runner) {
        QD_CO_TRY_ASSIGN(output, co_await (*runner)->exchange(request, timeout));
        if (*output) {
            m_idle.push_back(std::move(*runner));
            co_return output;
        }
    }
    if (m_retryAtMs == 0)
        qCInfo(lcNode).noquote() << "The probes of" << m_record.name << "fall back to runc:"
                                 << (runner ? "The probe runner did not run the command"
                                            : runner.error().text());
    m_idle.clear();
    m_retryAtMs = m_services.clock.monotonicMs() + kRunnerRetryMs;
    co_return std::nullopt;
}

Task<std::unique_ptr<ProbeRunners::Runner>> ProbeRunners::take(Credentials user)
{
    while (!m_idle.empty()) {
        std::unique_ptr<Runner> idle = std::move(m_idle.back());
        m_idle.pop_back();
        if (idle->user == user)
            co_return std::move(idle);
    }
    api::ContainerExec request;
    request.command = QStringList{"/proc/self/fd/3", proberunner::kName};
    request.input = true;
    auto spawning = inWorker(
        m_services.workers, spawnExecMonitor, m_services.layout, m_record, m_pid, request,
        QString(proberunner::kMode));
    QD_CO_TRY_ASSIGN(spawned, co_await spawning);
    ExecDescriptors &pipes = **spawned;
    const FileDescriptor channel = std::move(pipes.channel);
    QD_CO_TRY(co_await awaitReadable(channel.get(), kRunnerStartTimeout));
    const int pid = QByteArray::fromStdString(monitor::receiveMessage(channel.get()).text).toInt();
    if (pid <= 0)
        co_return fail(code::io, "The probe runner did not start");
    pipes.errors.reset();
    monitor::setNonBlocking(pipes.input);
    monitor::setNonBlocking(pipes.output);
    co_return std::make_unique<Runner>(m_services, m_record.id, user, *spawned, pid);
}

} // namespace qd::nativeruntime
