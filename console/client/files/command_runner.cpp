// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/files/command_runner.h"

#include "console/client/api/workload_streams.h"
#include "console/client/kube/exec.h"

namespace qd::files {
namespace {

constexpr qsizetype kMaxQueuedInput = 256 << 10;
constexpr qsizetype kMaxErrorBytes = 1 << 10;

/// `flow` is the process's stream, which tells when it can take more input.
template <class Process, class Flow>
Task<os::Output> relay(std::shared_ptr<Process> process, Flow *flow, RemoteCommand command)
{
    QByteArray errors;
    QTimer feeder;
    auto finished = fromCallback<std::optional<int>>([&](const auto &done) {
        QObject::connect(process.get(), &Process::finished, &feeder, done);
        QObject::connect(
            process.get(), &Process::output, &feeder,
            [&, done](const QByteArray &bytes, bool isStandardError) {
                if (isStandardError)
                    errors = (errors + bytes).left(kMaxErrorBytes);
                else if (const auto taken = command.output(bytes); !taken)
                    done(fail(taken.error()));
            });
        QObject::connect(flow, &Flow::opened, &feeder, qOverload<>(&QTimer::start));
        QObject::connect(flow, &Flow::drained, &feeder, qOverload<>(&QTimer::start));
        feeder.callOnTimeout([&, done] {
            if (!command.input || flow->queued() >= kMaxQueuedInput)
                return feeder.stop();
            const auto piece = command.input();
            if (!piece)
                return done(fail(piece.error()));
            piece->isEmpty() ? feeder.stop() : process->write(*piece);
        });
    });
    const auto exitCode = co_await finished;
    co_await yield(); // leave the signal before its sender is destroyed
    QD_CO_TRY(exitCode);
    if (!*exitCode)
        co_return fail(code::io, QStringLiteral("The command's exit status is unknown"));
    co_return os::Output{exitCode->value_or(0), {}, errors};
}

} // namespace

Runner podRunner(
    const kubeclient::Client &client, const QString &ns, const QString &pod,
    const QString &container)
{
    return [=](const RemoteCommand &command) {
        const kubeclient::ExecOptions options{container, command.arguments, bool(command.input)};
        const auto exec = std::make_shared<kubeclient::Exec>(client, ns, pod, options);
        return relay(exec, &exec->stream(), command);
    };
}

Runner containerRunner(session::Client &client, const QString &id, const QString &node)
{
    return [&client, id, node](const RemoteCommand &command) {
        const api::ContainerExec request{
            .name = id, .node = node, .command = command.arguments, .input = bool(command.input)};
        const auto exec = std::make_shared<session::ContainerStream>(client, request);
        return relay(exec, &exec->bytes(), command);
    };
}

} // namespace qd::files
