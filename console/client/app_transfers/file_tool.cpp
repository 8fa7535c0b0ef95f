// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_transfers/file_tool.h"

#include "console/client/app_transfers/upload_plan.h"
#include "console/client/files/command_runner.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/status.h"
#include "shared/formats/tree/tool.h"

namespace qd::project {
namespace {

const QString kToolLabel = QStringLiteral("quarterdeck/file-transfer");
const QString kNoTool = QStringLiteral("Only a node of Quarterdeck can transfer files");

Task<> runTool(FileTool tool, files::RemoteCommand command)
{
    command.arguments.prepend(tree::kToolCommand);
    const files::Runner run = files::podRunner(tool.client, tool.ns, tool.pod, tool.container);
    const auto ended = co_await run(command);
    if (!ended && ended.error().text().contains("executable file not found"))
        co_return fail(code::unsupported, kNoTool);
    QD_CO_TRY(ended);
    if (ended->exitCode != 0)
        co_return fail(
            code::io, ended->errors.isEmpty() ? "The transfer was stopped"
                                              : QString::fromUtf8(ended->errors));
    co_return {};
}

Task<> writeEntries(
    FileTool tool, QStringList arguments, std::vector<tree::Entry> entries, Progress progress)
{
    qint64 total = std::ssize(tree::encode({}));
    for (const tree::Entry &entry : entries)
        total += std::ssize(tree::encode(entry)) + (entry.hasContent() ? entry.stamp.size : 0);
    tree::Packer packer(std::move(entries), true);
    arguments.prepend("write");
    files::RemoteCommand command{arguments};
    command.output = [](const QByteArray &) { return Result<void>(); };
    tree::Failure failure;
    command.input = [&, sent = qint64(0)]() mutable -> Result<QByteArray> {
        std::string piece;
        if (!failure)
            failure = packer.next(piece);
        QD_TRY(resultOf(failure));
        if (progress && !piece.empty())
            progress("Uploading", sent += std::ssize(piece), total);
        return QByteArray::fromStdString(piece);
    };
    co_return co_await runTool(tool, command);
}

Task<> awaitToolPod(FileTool tool)
{
    const QDeadlineTimer placing(std::chrono::seconds(30));
    for (const QDeadlineTimer deadline(std::chrono::minutes(3));;) {
        QD_CO_TRY_ASSIGN(
            pod, co_await tool.client.get(kube::resourceOf(kube::Kind::Pod), tool.ns, tool.pod));
        const QString state = kube::summarizePod(*pod).status;
        if (state == u"Running")
            co_return {};
        if (state == u"ErrImageNeverPull")
            co_return fail(code::unsupported, kNoTool);
        const QString obstacle =
            kube::stringAt(kube::findCondition(*pod, "PodScheduled"), "message");
        if (placing.hasExpired() && !obstacle.isEmpty())
            co_return fail(code::conflict, "No node can transfer the files: " + obstacle);
        if (deadline.hasExpired() || kube::isPodTerminal(*pod))
            co_return fail(
                code::io, "The pod for the transfer did not start: " + deploy::statusOf(*pod).text);
        co_await sleepFor(std::chrono::milliseconds(100));
    }
}

} // namespace

Result<void> resultOf(const tree::Failure &failure)
{
    return failure ? fail(code::io, QString::fromStdString(failure.message)) : Result<void>();
}

Task<> FileTool::receive(QString verb, QString path, Sink sink) const
{
    files::RemoteCommand command{QStringList{std::move(verb), std::move(path)}};
    command.output = [sink = std::move(sink),
                      failure = tree::Failure()](const QByteArray &bytes) mutable {
        if (!failure)
            failure = sink({bytes.data(), size_t(bytes.size())});
        return resultOf(failure);
    };
    return runTool(*this, command);
}

Task<>
FileTool::send(QStringList arguments, std::vector<tree::Entry> entries, Progress progress) const
{
    arguments += tree::kRoomOption + QString::number(roomFor(entries));
    return writeEntries(*this, std::move(arguments), std::move(entries), std::move(progress));
}

Task<> FileTool::checkRoom(const QString &directory, qint64 bytes) const
{
    const QString room = tree::kRoomOption + QString::number(bytes);
    return writeEntries(*this, {directory, ".", "copy", room}, {}, {});
}

Task<> withToolPod(
    kubeclient::Client client, QString ns, QJsonObject spec, QJsonArray mounts,
    std::function<Task<>(FileTool)> work)
{
    QJsonObject container{{"name", "files"}, {"image", tree::kToolImage}, {"volumeMounts", mounts}};
    container["imagePullPolicy"] = "Never";
    container["command"] = QJsonArray{tree::kToolPath, "files", "wait"};
    kube::setAt(container, "securityContext.readOnlyRootFilesystem", true);
    // A quota may demand them.
    kube::setAt(container, "resources.requests", QJsonObject{{"cpu", "0"}, {"memory", "0"}});
    kube::setAt(container, "resources.limits", QJsonObject{{"cpu", "500m"}, {"memory", "256Mi"}});
    spec["containers"] = QJsonArray() << container;
    spec["restartPolicy"] = "Never";
    spec["automountServiceAccountToken"] = false;
    QJsonObject pod{{"apiVersion", "v1"}, {"kind", "Pod"}, {"spec", spec}};
    pod["metadata"] = QJsonObject{{"generateName", "file-transfer-"}, {"namespace", ns}};
    kube::setEntry(pod, "metadata.labels", kToolLabel, "true");
    auto creation = client.create(pod);
    QD_CO_TRY_ASSIGN(created, co_await creation);
    const FileTool tool{client, ns, kube::stringAt(created->object, "metadata.name"), "files"};
    auto done = co_await awaitToolPod(tool);
    if (done)
        done = co_await work(tool);
    auto removal = client.remove(kube::resourceOf(kube::Kind::Pod), ns, tool.pod);
    ignore(co_await removal); // it also ends by itself
    co_return done;
}

Task<> removeToolPods(kubeclient::Client client, QString ns)
{
    const kube::Resource &type = kube::resourceOf(kube::Kind::Pod);
    auto listing = client.list(type, {ns, kToolLabel});
    QD_CO_TRY_ASSIGN(pods, co_await listing);
    for (const QJsonObject &pod : pods->items) {
        auto removal = client.remove(type, ns, kube::stringAt(pod, "metadata.name"));
        const auto removed = co_await removal;
        if (!removed && !kube::hasReason(removed.error(), "NotFound"))
            co_return fail(removed.error());
    }
    co_return {};
}

} // namespace qd::project
