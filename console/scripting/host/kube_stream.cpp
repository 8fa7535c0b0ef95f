// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/host/kube_stream.h"

#include "console/client/kube/discovery.h"
#include "console/client/kube/exec.h"
#include "console/client/kube/informer.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/yaml.h"

#include <QStringDecoder>

namespace qd::scripting {
namespace {

/// Lets all calls of a session share its connections.
struct SharedTransport : QObject {
    std::shared_ptr<kubeclient::Transport> transport;

    static std::shared_ptr<kubeclient::Transport> of(session::Client &client)
    {
        for (QObject *child : client.children()) {
            if (const auto *shared = dynamic_cast<SharedTransport *>(child))
                return shared->transport;
        }
        auto *shared = new SharedTransport;
        shared->setParent(&client);
        shared->transport = kubeclient::sessionTransport(client);
        return shared->transport;
    }
};

class KubeStream final : public session::ByteStream {
public:
    KubeStream(session::Client &client, const QJsonObject &request)
        : m_client(SharedTransport::of(client))
        , m_request(request)
        , m_options(kube::objectAt(request, "options"))
        , m_namespace(m_options.value(u"namespace").toString("default"))
        , m_name(kube::stringAt(request, "name"))
    {
        QMetaObject::invokeMethod(
            this, [this] { start(); }, Qt::QueuedConnection);
    }

    void write(const QByteArray & /*bytes*/) override {}
    void close() override {}

private:
    void send(const QJsonObject &line) { Q_EMIT received(kube::toCompactJson(line) + '\n'); }

    void sendWritten(const kubeclient::Written &written)
    {
        for (const QString &warning : written.warnings)
            send({{"warning", warning}});
        send({{"object", written.object}});
    }

    void sendText(const QByteArray &bytes, bool isStandardError)
    {
        const QString text = (isStandardError ? m_errDecoder : m_outDecoder).decode(bytes);
        send({{isStandardError ? "err" : "out", text}});
    }

    void reject(const QString &message) { Q_EMIT ended(Error{code::badInput, message}); }

    void finishWith(Task<> task)
    {
        std::move(task).spawn(this, [this](const Result<void> &done) {
            Q_EMIT ended(done ? Error() : done.error());
        });
    }

    void start()
    {
        const QString verb = kube::stringAt(m_request, "verb");
        const QString kind = kube::stringAt(m_request, "kind");
        const kube::Resource *type = kubeclient::findBuiltIn(kind);
        if (!kube::isDnsLabel(m_namespace))
            reject(QStringLiteral("Invalid namespace \"%1\"").arg(m_namespace));
        else if (verb == u"apply" || verb == u"create" || verb == u"replace")
            finishWith(writeObjects(verb));
        else if (verb == u"read" || verb == u"request")
            finishWith(request(verb == u"read"));
        else if (verb == u"logs")
            readLogs();
        else if (verb == u"exec")
            execute();
        else if (type)
            startOn(*type, verb);
        else
            discoverKind(kind, verb);
    }

    void discoverKind(const QString &kind, const QString &verb)
    {
        kubeclient::discover(m_client).spawn(
            this, [=, this](const Result<kubeclient::Discovery> &served) {
                if (!served)
                    return Q_EMIT ended(served.error());
                if (const auto *const found = served->find(kind))
                    return startOn(found->type, verb);
                const QStringList unknown{QStringLiteral("Unknown kind \"%1\"").arg(kind)};
                reject((unknown + served->failures).join("; cannot read "));
            });
    }

    void startOn(const kube::Resource &type, const QString &verb)
    {
        if (verb == u"scale" && !type.has(kube::Resource::Scale))
            reject(QStringLiteral("A %1 cannot be scaled").arg(type.kindName));
        else if (verb == u"watch")
            watch(type);
        else
            finishWith(call(verb, type));
    }

    kubeclient::Query query() const
    {
        return {
            kube::boolAt(m_options, "allNamespaces") ? QString() : m_namespace,
            kube::stringAt(m_options, "labelSelector"), kube::stringAt(m_options, "fieldSelector")};
    }

    Task<> call(QString verb, kube::Resource type)
    {
        if (verb == u"get") {
            const auto object = co_await m_client.get(type, m_namespace, m_name);
            co_return object.map([this](const QJsonObject &found) { send({{"object", found}}); });
        }
        if (verb == u"list") {
            auto list = m_client.list(type, query());
            const auto listing = co_await list;
            co_return listing.map([this](const kubeclient::Listing &found) {
                for (const QJsonObject &object : found.items)
                    send({{"object", object}});
            });
        }
        if (verb == u"patch")
            co_return co_await patch(type);
        const int replicas = m_request.value(u"replicas").toInt(-1);
        auto change = verb == u"scale" ? m_client.scale(type, m_namespace, m_name, replicas)
                                       : m_client.remove(type, m_namespace, m_name);
        const auto written = co_await change;
        co_return written.map([this](const kubeclient::Written &result) { sendWritten(result); });
    }

    Task<> patch(kube::Resource type)
    {
        using kube::PatchType;
        static const QHash<QString, PatchType> formats{
            {"json", PatchType::Json},
            {"merge", PatchType::Merge},
            {"strategic", PatchType::Strategic},
            {"apply", PatchType::Apply}};
        const QString part = kube::stringAt(m_options, "subresource");
        if (m_name.isEmpty() || m_name.contains(u'/') || part.contains(u'/'))
            co_return fail(code::badInput, QStringLiteral("Invalid name \"%1\"").arg(m_name));
        kubeclient::Request request;
        request.method = "PATCH";
        request.path =
            type.path(m_namespace) + u'/' + m_name + (part.isEmpty() ? part : u'/' + part);
        request.body = kube::stringAt(m_request, "text").toUtf8();
        request.contentType = kube::contentTypeOf(formats.value(
            kube::stringAt(m_options, "type"),
            request.body.startsWith('[') ? PatchType::Json : PatchType::Merge));
        request.add("fieldManager", "quarterdeck");
        request.add("force", kube::boolAt(m_options, "force") ? "true" : "");
        request.add("dryRun", kube::boolAt(m_options, "dryRun") ? "All" : "");
        const auto patched = co_await m_client.send(request);
        co_return patched.map([this](const kubeclient::Written &result) { sendWritten(result); });
    }

    /// The verb decides whether it is a read, because read-only mode and dry runs go by the verb.
    Task<> request(bool isRead)
    {
        kubeclient::Request request;
        request.method = isRead ? "GET" : kube::stringAt(m_request, "method").toLatin1();
        request.path = kube::stringAt(m_request, "path");
        if (!QByteArrayList{"GET", "POST", "PUT", "PATCH", "DELETE"}.contains(request.method) ||
            !request.path.startsWith(u'/') || request.path.contains(u'?'))
            co_return fail(code::badInput, "Expected an HTTP method, and a path without a query");
        request.body = kube::stringAt(m_request, "text").toUtf8();
        if (!request.body.isEmpty())
            request.contentType = m_options.value(u"contentType")
                                      .toString("application/json")
                                      .simplified()
                                      .toLatin1();
        const QJsonObject query = kube::objectAt(m_options, "query");
        for (auto item = query.begin(); item != query.end(); ++item)
            request.query.emplaceBack(item.key(), item.value().toVariant().toString());
        const auto body = co_await m_client.read(request);
        co_return body.map([this](const QByteArray &bytes) { sendText(bytes, false); });
    }

    Task<> writeObjects(QString verb)
    {
        const auto documents = kube::parseYamlDocuments(kube::stringAt(m_request, "text").toUtf8());
        QD_CO_TRY(documents);
        QList<QJsonObject> objects;
        for (const QJsonObject &document : *documents) {
            if (document.value(u"kind") == "List")
                objects += kube::objectsAt(document, "items");
            else
                objects.append(document);
        }
        if (objects.isEmpty())
            co_return fail(code::badInput, "No objects to apply");
        const kubeclient::WriteOptions options{
            m_namespace, kube::boolAt(m_options, "dryRun"), kube::boolAt(m_options, "force")};
        for (const QJsonObject &object : std::as_const(objects)) {
            auto writing = verb == u"create"    ? m_client.create(object, options)
                           : verb == u"replace" ? m_client.replace(object, options)
                                                : m_client.apply(object, options);
            QD_CO_TRY_ASSIGN(written, co_await writing);
            sendWritten(*written);
        }
        co_return {};
    }

    void watch(const kube::Resource &type)
    {
        using kubeclient::Informer;
        auto *informer = new Informer(m_client, type, query(), this);
        const auto sendAll = [this](const char *change, const QList<QJsonObject> &objects) {
            for (const QJsonObject &object : objects)
                send({{"type", change}, {"object", object}});
        };
        // Queued, because an informer that fails first reports all its objects as removed.
        connect(
            informer, &Informer::changed, this,
            [informer, sendAll](const auto &added, const auto &modified, const auto &removed) {
                if (informer->state() == Informer::State::Failed)
                    return;
                sendAll("ADDED", added);
                sendAll("MODIFIED", modified);
                sendAll("DELETED", removed);
            },
            Qt::QueuedConnection);
        connect(informer, &Informer::stateChanged, this, [this, informer] {
            const bool isStale = informer->state() == Informer::State::Stale;
            if (informer->state() == Informer::State::Failed)
                Q_EMIT ended(informer->error());
            else if (isStale != std::exchange(m_isStale, isStale))
                send(
                    {{"warning", isStale ? "Watch interrupted: " + informer->error().text()
                                         : "Watch resumed"}});
        });
    }

    void readLogs()
    {
        const kubeclient::LogOptions options{
            kube::stringAt(m_options, "container"),  kube::boolAt(m_request, "follow"),
            kube::boolAt(m_options, "previous"),     kube::boolAt(m_options, "timestamps"),
            m_options.value(u"tailLines").toInt(-1), m_options.value(u"sinceSeconds").toInt()};
        m_logs = m_client.logs(m_namespace, m_name, options);
        connect(m_logs.get(), &kubeclient::Stream::received, this, [this](const QByteArray &bytes) {
            sendText(bytes, false);
        });
        connect(m_logs.get(), &kubeclient::Stream::ended, this, &ByteStream::ended);
    }

    void execute()
    {
        const QJsonValue input = m_options.value(u"input");
        const kubeclient::ExecOptions options{
            kube::stringAt(m_options, "container"), kube::stringsAt(m_request, "command"),
            input.isString()};
        m_exec = std::make_unique<kubeclient::Exec>(m_client, m_namespace, m_name, options);
        connect(m_exec.get(), &kubeclient::Exec::output, this, &KubeStream::sendText);
        connect(m_exec.get(), &kubeclient::Exec::finished, this, [this](const Result<int> &status) {
            if (status)
                send({{"exitCode", *status}});
            Q_EMIT ended(status ? Error() : status.error());
        });
        if (options.input) {
            m_exec->write(input.toString().toUtf8());
            m_exec->closeInput();
        }
    }

    kubeclient::Client m_client;
    QJsonObject m_request;
    QJsonObject m_options;
    QString m_namespace;
    QString m_name;
    std::unique_ptr<kubeclient::Stream> m_logs;
    std::unique_ptr<kubeclient::Exec> m_exec;
    QStringDecoder m_outDecoder{QStringDecoder::Utf8};
    QStringDecoder m_errDecoder{QStringDecoder::Utf8};
    bool m_isStale = false;
};

} // namespace

std::unique_ptr<session::ByteStream>
openKubeStream(session::Client &client, const QJsonObject &request)
{
    return std::make_unique<KubeStream>(client, request);
}

} // namespace qd::scripting
