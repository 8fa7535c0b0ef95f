// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/pod_streams.h"

#include "console/cli/core/container_options.h"
#include "console/cli/core/exec_input.h"
#include "shared/async/run_all.h"

namespace qd::cli {
namespace {

Task<> printPodLog(Invocation *run, const kubeclient::Stream *stream, const QByteArray &prefix)
{
    constexpr qsizetype kMaxLineBytes = 1 << 20;
    const auto print = [run, prefix,
                        rest = std::make_shared<QByteArray>()](const QByteArray &bytes) {
        QByteArrayList lines = (*rest + bytes).split('\n');
        const bool flushes = lines.last().size() > (bytes.isEmpty() ? 0 : kMaxLineBytes);
        *rest = flushes ? QByteArray() : lines.takeLast();
        for (const QByteArray &line : std::as_const(lines))
            run->out().bytes(prefix + line + '\n');
        finishIfOutputFailed(*run);
    };
    QObject::connect(stream, &kubeclient::Stream::received, run, print);
    return fromCallback<void>([run, stream, print](const auto &done) {
        QObject::connect(stream, &kubeclient::Stream::ended, run, [=](const Error &error) {
            print({});
            done(error.code.isEmpty() ? Result<void>() : fail(error));
        });
    });
}

} // namespace

Task<> printPodLogs(Invocation *run, QString ns, QStringList pods, kubeclient::LogOptions options)
{
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    std::vector<Task<>> logs;
    for (const QString &name : std::as_const(pods)) {
        const auto *stream = run->keep(client.logs(ns, name, options));
        logs.push_back(printPodLog(run, stream, name.toUtf8() + " | "));
    }
    const auto all = runAllOrFail(std::move(logs));
    co_return co_await all;
}

Task<int> execInPod(Invocation *run, QString ns, QString pod, kubeclient::ExecOptions options)
{
    using kubeclient::Exec;
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    Exec *const exec = run->keep(std::make_unique<Exec>(client, ns, pod, options));
    run->keep(std::make_unique<ExecInput>(*exec, options));
    QObject::connect(
        exec, &Exec::output, run,
        [run, isTerminal = options.terminal](const QByteArray &bytes, bool isStandardError) {
            if (isStandardError)
                run->out().errorBytes(bytes);
            else
                isTerminal ? run->out().sessionBytes(bytes) : run->out().bytes(bytes);
            finishIfOutputFailed(*run);
        });
    auto finished = fromCallback<int>(
        [=](const auto &done) { QObject::connect(exec, &Exec::finished, run, done); });
    co_return co_await finished;
}

} // namespace qd::cli
