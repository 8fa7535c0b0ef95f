// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/operations/request_model.h"

#include "console/client/api/workload_streams.h"
#include "console/client/provision/shell.h"
#include "console/client/session/user_profiles.h"
#include "console/models/clusters/clusters.h"
#include "console/models/operations/procedures.h"
#include "shared/os/home_directory.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/catalog.h"

#include <QDir>
#include <QJSEngine>
#include <QJsonDocument>

namespace qd::models {
namespace {

/// Deletes itself when the stream has ended.
class ScriptedStream final : public session::JsonLineStream {
public:
    using JsonLineStream::JsonLineStream;

    std::function<void(const QCborMap &)> onLine;
    std::function<void(const Result<QCborMap> &)> onEnd;

private:
    Result<void> takeLine(const QCborMap &line) override
    {
        onLine(line);
        return {};
    }
    void reportEnd(const Result<void> &result) override
    {
        onEnd(result.map([] { return QCborMap(); }));
        deleteLater();
    }
};

bool returnsJsonLines(const QString &method)
{
    return std::ranges::any_of(api::catalog().methods, [&](const api::MethodInfo &info) {
        return info.name == method && info.returns == api::MethodInfo::Returns::JsonLines;
    });
}

Task<QByteArray> runRecover(provision::Environment ssh, QString name, QString host, bool confirmed)
{
    if (!ssh.login || !ssh.profiles)
        co_return fail(code::denied, RequestModel::tr("This session cannot change machines."));
    QD_CO_TRY_ASSIGN(profile, ssh.profiles->store().load(name));
    QD_CO_TRY_ASSIGN(shell, co_await ssh.login(host, profile->via));
    const provision::Script identify{"cat /var/lib/quarterdeck/identity.json || true"};
    QD_CO_TRY_ASSIGN(identity, co_await shell->run(identify));
    if (QJsonDocument::fromJson(*identity)["clusterId"] != profile->clusterId)
        co_return fail(code::denied, RequestModel::tr("It is not a voter of this cluster."));
    const provision::Script script{
        confirmed ? "quarterdeckd recover --yes" : "quarterdeckd recover 2>&1 || true"};
    co_return co_await shell->run(script);
}

} // namespace

void RequestModel::setClient(session::Client *client)
{
    m_client = client;
    m_streams = std::make_unique<QObject>();
    Q_EMIT abandoned();
}

void RequestModel::send(
    const QString &method, const QJsonObject &parameters, const QVariantMap &files,
    const QJSValue &onLine, const QJSValue &onEnd)
{
    const auto toScript = [this](const QCborMap &map) {
        return qjsEngine(this)->toScriptValue(map.toJsonObject());
    };
    const auto finish = [toScript, onEnd](const Result<QCborMap> &reply) {
        onEnd.call(
            {reply ? QString() : reply.error().text(), toScript(reply.value_or(QCborMap()))});
    };
    if (m_client == nullptr)
        return finish(fail(code::unreachable, tr("Not connected")));
    QCborMap request = QCborMap::fromJsonObject(parameters);
    for (auto file = files.begin(); file != files.end(); ++file) {
        const auto text = readTextFile(expandHome(file->toString()), kMaxConfigFileBytes);
        if (!text)
            return finish(fail(text.error()));
        request.insert(file.key(), QString::fromUtf8(*text));
    }
    const session::CallOptions options{.deadlineMs = session::kWorkloadDeadlineMs};
    if (!returnsJsonLines(method)) {
        callProcedure(*m_client, method, request, options).spawn(m_streams.get(), finish);
        return;
    }
    auto *const stream = new ScriptedStream(m_client->open(method, request, options));
    stream->setParent(m_streams.get());
    stream->onLine = [toScript, onLine](const QCborMap &line) { onLine.call({toScript(line)}); };
    stream->onEnd = finish;
}

void RequestModel::recoverQuorum(const QString &machine, bool confirmed, const QJSValue &onEnd)
{
    provision::Environment environment;
    const auto *const clusters = qobject_cast<Clusters *>(session()->parent());
    if (clusters != nullptr && !session()->isReadOnly())
        clusters->connector().enableProvisioning(environment);
    const QString profile = session()->profile();
    runRecover(environment, profile, machine, confirmed).spawn(this, [onEnd](const auto &output) {
        const QString text = output ? QString::fromUtf8(*output) : output.error().text();
        const qsizetype question = text.indexOf(u"quarterdeckd: nothing was changed; add --yes");
        onEnd.call({text.left(question).trimmed(), question >= 0});
    });
}

QString RequestModel::saveFiles(const QString &directory, const QVariantMap &files)
{
    const QDir target(expandHome(directory));
    if (!target.mkpath(QStringLiteral(".")) || !QFileInfo(target.path()).isWritable())
        return tr("Cannot write to the directory %1").arg(directory);
    for (auto file = files.begin(); file != files.end(); ++file) {
        if (file.key().contains(u'/') || file.key().startsWith(u'.'))
            return tr("The cluster sent an invalid file name: %1").arg(file.key());
        const auto saved =
            replaceFile(target.filePath(file.key()), file->toString().toUtf8(), 0600);
        if (!saved)
            return saved.error().text();
    }
    return {};
}

} // namespace qd::models
