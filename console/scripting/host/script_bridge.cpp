// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/host/script_bridge.h"

#include "console/client/api/consent.h"
#include "console/client/api/node_units_api.h"
#include "console/client/api/quorum_watch.h"
#include "console/client/api/release_upload.h"
#include "console/client/api/rolling_restart.h"
#include "console/client/api/snapshot.h"
#include "console/client/api/startup_plan.h"
#include "console/client/api/store_import.h"
#include "console/client/api/unit_edit.h"
#include "console/client/api/unit_web.h"
#include "console/client/api/workload_streams.h"
#include "console/client/app_methods/applications.h"
#include "console/client/logs/log_lines.h"
#include "console/client/session/calls.h"
#include "console/client/session/error_text.h"
#include "console/scripting/host/container_text.h"
#include "console/scripting/host/handover.h"
#include "console/scripting/host/kube_stream.h"
#include "console/scripting/host/script_system.h"
#include "console/scripting/host/task_future.h"
#include "console/scripting/host/workflows.h"
#include "shared/async/while_alive.h"
#include "shared/base/json_text.h"
#include "shared/formats/codec/codec.h"
#include "shared/protocol/api/catalog.h"
#include "shared/protocol/api/consent_methods.h"

#include <QCborArray>
#include <QDateTime>
#include <QDeadlineTimer>
#include <QJsonArray>
#include <QJsonObject>
#include <QRegularExpression>
#include <QThread>
#include <QTimer>

namespace qd::scripting {

namespace {

/// The journals of several nodes as one stream; all others are methods of the control protocol.
const QString kLog = QStringLiteral("log");
constexpr double kLongestSleepMs = 3.6e6;
constexpr int kMaxOperations = 32; // the agent limits the calls in flight on a connection
constexpr qint64 kExactInDouble = qint64(1) << 53;

QJsonValue toScript(const QCborValue &value)
{
    if (value.isMap()) {
        QJsonObject object;
        const QCborMap map = value.toMap();
        for (auto it = map.cbegin(); it != map.cend(); ++it)
            object.insert(it.key().toString(), toScript(it.value()));
        return object;
    }
    if (value.isArray()) {
        QJsonArray array;
        const QCborArray items = value.toArray();
        for (const QCborValue &item : items)
            array.append(toScript(item));
        return array;
    }
    if (value.isInteger() && qAbs(value.toInteger()) > kExactInDouble)
        return QString::number(value.toInteger());
    if (value.isByteArray())
        return QString::fromUtf8(value.toByteArray());
    return value.toJsonValue();
}

/// Maps each field of a record to the fields of its own record, or to null.
QJsonValue fieldNames(const api::Schema &schema)
{
    if (schema.kind != api::Schema::Kind::Record)
        return QJsonValue::Null;
    QJsonObject fields;
    for (const api::Schema &field : schema.children)
        fields.insert(field.field, fieldNames(field));
    return fields;
}

QJsonValue requestFieldNames(const api::MethodInfo &method)
{
    if (!api::mayNeedConsent(method.name))
        return fieldNames(method.request);
    QJsonObject fields = fieldNames(method.request).toObject();
    fields.insert(api::kConsentField, QJsonValue::Null);
    return fields;
}

/// Marks the stale rows of a reply. What a named node reports about itself is not replicated state.
/// Call it in the client's thread.
QCborMap marked(const session::Client &client, const QCborMap &reply, bool fromNamedNode)
{
    return fromNamedNode ? reply : session::markStale(reply, session::stalenessOf(client));
}

/// These methods can wait for a pull, a stop or probes, and resolve the request's `node`
/// themselves.
bool isWorkloadMethod(const QString &method)
{
    return method.startsWith(u"container.") || method.startsWith(u"image.") ||
           method.startsWith(u"network.");
}

session::CallOptions callOptionsFor(const QString &method, const QString &node)
{
    session::CallOptions options;
    options.node = node;
    if (isWorkloadMethod(method))
        options.deadlineMs = session::kWorkloadDeadlineMs;
    return options;
}

QFuture<Result<QCborMap>> markedCall(
    session::Client &client, const QString &method, const QCborMap &params,
    const session::CallOptions &options)
{
    return client.call(method, params, options)
        .then([&client, named = !options.node.isEmpty()](const Result<QCborMap> &reply) {
            return reply ? Result<QCborMap>(marked(client, *reply, named)) : reply;
        });
}

/// Null if the method is not declared.
const api::MethodInfo *declarationOf(const QString &method)
{
    static const api::Catalog catalog = api::catalog();
    const auto found = std::ranges::find(catalog.methods, method, &api::MethodInfo::name);
    return found == catalog.methods.end() ? nullptr : &*found;
}

/// A method without a declaration counts as a change.
bool isChangeRequest(const QString &method, const QCborMap &params)
{
    if (method == kKubeStream) {
        static const QStringList reads{"get", "list", "watch", "logs", "read"};
        return !reads.contains(params.value(QLatin1String("verb")).toString());
    }
    const api::MethodInfo *const declared = declarationOf(method);
    return declared != nullptr ? declared->hasEffect() : method != kLog;
}

QFuture<Result<api::ImageProgress>>
uploadImage(session::Client &client, const QString &path, const QString &name)
{
    using session::ImageTransfer;
    const auto promise = std::make_shared<QPromise<Result<api::ImageProgress>>>();
    const auto finish = [promise](const Result<api::ImageProgress> &last) {
        promise->addResult(last);
        promise->finish();
    };
    promise->start();
    if (auto started = ImageTransfer::importFile(client, path, name)) {
        ImageTransfer *const transfer = started->release();
        transfer->setParent(&client);
        QObject::connect(transfer, &ImageTransfer::finished, transfer, finish);
        QObject::connect(transfer, &ImageTransfer::finished, transfer, &QObject::deleteLater);
    } else {
        finish(fail(started.error()));
    }
    return promise->future();
}

Task<> requireNoLoss(session::Client &client, QString method, QCborMap request)
{
    QD_CO_TRY_ASSIGN(losses, co_await session::lossesOf(client, method, request));
    co_return session::requireConsent(*losses, false, session::ConsentBy::Option);
}

Error interruptedError()
{
    return Error{code::unreachable, QStringLiteral("Interrupted")};
}

template <class Json>
QString textOf(const Json &json)
{
    return QString::fromUtf8(compactJson(json));
}

} // namespace

QString toScriptJson(const QCborMap &map)
{
    return textOf(toScript(map).toObject());
}

/// Made, used and destroyed in the client's thread.
struct ScriptBridge::Remote : QObject {
    std::unique_ptr<session::Subscription> subscription;
    std::unique_ptr<session::ByteStream> stream;
    QByteArray pending;

    /// The complete lines of what has come so far.
    QStringList take(const QByteArray &bytes)
    {
        pending += bytes;
        QStringList lines;
        for (qsizetype end = pending.indexOf('\n'); end >= 0; end = pending.indexOf('\n')) {
            lines.append(QString::fromUtf8(pending.first(end)));
            pending.remove(0, end + 1);
        }
        return lines;
    }
};

ScriptBridge::ScriptBridge(ScriptEngine &engine, session::Client &client)
    : m_engine(engine)
    , m_client(client)
    , m_readings(new QObject, &QObject::deleteLater)
{
    m_readings->moveToThread(m_client.thread());
}

ScriptBridge::~ScriptBridge() = default;

bool ScriptBridge::refuseChange(const QString &method, const QCborMap &params)
{
    if (!m_engine.m_options.readOnly || !isChangeRequest(method, params))
        return false;
    raise({code::denied, QStringLiteral("Cannot call %1: the script is read-only").arg(method)});
    return true;
}

void ScriptBridge::post(const QString &message)
{
    m_engine.say(message, OutputKind::Message);
}

void ScriptBridge::print(const QString &line)
{
    if (!isRepeating())
        m_engine.say(line, OutputKind::Print);
}

void ScriptBridge::alert(const QString &line)
{
    if (!isRepeating())
        m_engine.say(line, OutputKind::Alert);
}

QString ScriptBridge::methods() const
{
    const api::Catalog catalog = api::catalog();
    QJsonObject methods;
    for (const api::MethodInfo &method : catalog.methods)
        methods.insert(
            method.name,
            QJsonObject{
                {QStringLiteral("isBound"), method.isForScripts()},
                {QStringLiteral("isChange"), method.hasEffect()},
                {QStringLiteral("streams"), method.returns != api::MethodInfo::Returns::Value},
                {QStringLiteral("isWatch"), method.isWatch},
                {QStringLiteral("fields"), requestFieldNames(method)}});
    QJsonObject collections;
    for (const api::CollectionInfo &collection : catalog.collections)
        collections.insert(collection.name, fieldNames(collection.parameters));
    QJsonArray operations;
    for (const applications::Operation *operation : applications::operations())
        operations += QJsonObject{
            {"verb", operation->name},
            {"isChange", operation->isChange()},
            {"mustExist", operation->subject == applications::Operation::Deployed}};
    return textOf(QJsonObject{
        {"methods", methods}, {"collections", collections}, {"applications", operations}});
}

void ScriptBridge::checkRequest(const QString &method, const QString &params)
{
    const api::MethodInfo *const declared = declarationOf(method);
    if (declared == nullptr)
        return;
    QCborMap request = parsed(params);
    request.remove(api::kConsentField);
    if (const auto checked = declared->check(request); !checked)
        raise(checked.error());
}

QCborMap ScriptBridge::parsed(const QString &params)
{
    return QCborMap::fromJsonObject(QJsonDocument::fromJson(params.toUtf8()).object());
}

void ScriptBridge::runConcurrently(const JsValue &attempt)
{
    const int id = m_nextId++;
    m_callbacks.insert(id, attempt);
    runAttempt({id, {}}); // part of the caller's turn
}

Completion ScriptBridge::runAttempt(Attempt attempt)
{
    const JsValue function = m_callbacks.value(attempt.id);
    Attempt *const outer = std::exchange(m_attempt, &attempt);
    Completion outcome = m_engine.m_js.call(function);
    m_attempt = outer;
    if (attempt.used <= attempt.results.size()) // it is not suspended
        forget(attempt.id);
    return outcome;
}

void ScriptBridge::startOperations()
{
    for (; !m_queuedOperations.isEmpty() && m_startedOperations < kMaxOperations;
         ++m_startedOperations)
        QMetaObject::invokeMethod(&m_client, m_queuedOperations.takeFirst());
}

template <class T>
Result<T> ScriptBridge::suspend(const std::function<QFuture<Result<T>>()> &start)
{
    const qsizetype index = m_attempt->used++;
    if (index < m_attempt->results.size()) {
        const auto *const recorded = std::any_cast<Result<T>>(&m_attempt->results.at(index));
        return recorded ? *recorded : qd::fail(code::conflict, "The call's arguments have changed");
    }
    const auto resume = [this, id = m_attempt->id,
                         earlier = m_attempt->results](const Result<T> &result) {
        QMetaObject::invokeMethod(
            this, [this, id, results = QList<std::any>(earlier) << std::any(result)] {
                if (!m_callbacks.contains(id))
                    return;
                --m_startedOperations;
                startOperations();
                m_engine.enter([&] { return runAttempt({id, results}); });
            });
    };
    if (index == m_attempt->results.size()) {
        m_queuedOperations.append([this, start, resume] {
            const auto kept = std::make_shared<std::function<QFuture<Result<T>>()>>(start);
            (*kept)().then(
                whileAlive(&m_client, [kept, resume](const Result<T> &result) { resume(result); }));
        });
        startOperations();
    }
    return qd::fail(QStringLiteral("suspended"), {});
}

template <class T>
Result<T> ScriptBridge::halt(const std::function<QFuture<Result<T>>()> &start)
{
    if (m_attempt != nullptr)
        return suspend(start).or_else([this](const Error &error) { raise(error); });
    const auto owed = std::make_shared<Handover<Result<T>>>();
    // The operation outlives an interrupted caller, so `start` must capture by value.
    const auto kept = std::make_shared<std::function<QFuture<Result<T>>()>>(start);
    QMetaObject::invokeMethod(&m_client, [this, owed, kept] {
        (*kept)().then(
            whileAlive(&m_client, [owed, kept](const Result<T> &result) { owed->give(result); }));
    });
    const Result<T> result = m_engine.waitFor([&] {
        return owed->take(m_engine.m_interrupted).value_or(Result<T>(qd::fail(interruptedError())));
    });
    if (!result)
        raise(result.error());
    return result;
}

bool ScriptBridge::refuseLoss(const QString &method, QCborMap &params)
{
    if (!api::mayNeedConsent(method) || params.take(api::kConsentField).isTrue())
        return false;
    return !halt<void>([this, owner = m_readings, method, params] {
        return runInScope(owner.get(), requireNoLoss(m_client, method, params));
    });
}

QString ScriptBridge::call(
    const QString &method, const QString &params, const QString &node, bool isPatient)
{
    session::CallOptions options = callOptionsFor(method, node);
    if (isPatient)
        options.deadlineMs = 0;
    QCborMap map = parsed(params);
    if (refuseChange(method, map) || refuseLoss(method, map))
        return {};
    const auto result = halt<QCborMap>(
        [this, method, map, options] { return markedCall(m_client, method, map, options); });
    return result ? toScriptJson(*result) : QString();
}

QString ScriptBridge::snapshot(const QString &collection, const QString &params)
{
    const QCborMap map = parsed(params);
    const auto listing = [this, map](const session::Snapshot &snapshot) {
        QCborArray items;
        for (const QCborMap &row : snapshot.rows)
            items.append(row);
        return marked(
            m_client,
            {{QStringLiteral("revision"), snapshot.revision}, {QStringLiteral("items"), items}},
            map.contains(QLatin1String("node")));
    };
    const auto result = halt<QCborMap>([this, collection, map, listing] {
        return session::mapResult(session::snapshot(m_client, collection, map), listing);
    });
    return result ? toScriptJson(*result) : QString();
}

void ScriptBridge::begin(
    const QString &method, const QString &params, const QString &node, const JsValue &done)
{
    QCborMap map = parsed(params);
    if (refuseChange(method, map) || refuseLoss(method, map))
        return;
    const session::CallOptions options = callOptionsFor(method, node);
    const int id = m_nextId++;
    m_callbacks.insert(id, done);
    QMetaObject::invokeMethod(&m_client, [this, id, method, map, options] {
        markedCall(m_client, method, map, options)
            .then(whileAlive(&m_client, [this, id](const Result<QCborMap> &result) {
                QMetaObject::invokeMethod(this, [this, id, result] {
                    m_engine.callBack(
                        m_callbacks.take(id),
                        result ? QVariantList{QVariant(), toScriptJson(*result)}
                               : QVariantList{m_engine.errorObject(result.error())});
                });
            }));
    });
}

int ScriptBridge::subscribe(
    const QString &collection, const QString &params, const JsValue &onChange)
{
    const QCborMap map = parsed(params);
    const int id = m_nextId++;
    m_callbacks.insert(id, onChange);
    const QSharedPointer<Remote> remote(new Remote, &QObject::deleteLater);
    remote->moveToThread(m_client.thread());
    m_remotes.insert(id, remote);
    QMetaObject::invokeMethod(&m_client, [this, id, collection, map, remote] {
        remote->subscription = m_client.subscribe(collection, map);
        auto send = [this, id, named = map.contains(QLatin1String("node"))](
                        bool reset, const QList<QCborMap> &rows, const QStringList &removed) {
            QCborArray array;
            for (const QCborMap &row : rows)
                array.append(row);
            QCborMap change;
            change.insert(QStringLiteral("reset"), reset);
            change.insert(QStringLiteral("rows"), array);
            change.insert(QStringLiteral("removed"), QCborArray::fromStringList(removed));
            const QString text = toScriptJson(marked(m_client, change, named));
            QMetaObject::invokeMethod(this, [this, id, text] { deliver(id, text); });
        };
        session::Subscription *subscription = remote->subscription.get();
        QObject::connect(
            subscription, &session::Subscription::reset, remote.get(),
            [send](const QList<QCborMap> &rows) { send(true, rows, {}); });
        QObject::connect(
            subscription, &session::Subscription::changed, remote.get(),
            [send](const QList<QCborMap> &rows, const QStringList &removed) {
                send(false, rows, removed);
            });
        QObject::connect(
            subscription, &session::Subscription::failed, remote.get(),
            [this, id](const Error &error) {
                QMetaObject::invokeMethod(this, [this, id, error] { streamEnded(id, error); });
            });
    });
    return id;
}

void ScriptBridge::unsubscribe(int id)
{
    forget(id);
}

int ScriptBridge::stream(const QString &method, const QString &params, const JsValue &onLine)
{
    QCborMap map = parsed(params);
    if (refuseChange(method, map) || refuseLoss(method, map))
        return 0;
    return openStream(method, map, onLine);
}

std::unique_ptr<session::ByteStream>
ScriptBridge::opened(const QString &method, const QCborMap &params)
{
    if (method == kLog)
        return logs::openLogLines(m_client, params);
    if (method == kKubeStream)
        return openKubeStream(m_client, params.toJsonObject());
    if (isContainerOutput(method))
        return openContainerText(m_client, method, params);
    const QString node = params.value(QLatin1String("node")).toString();
    return m_client.open(
        method, params, callOptionsFor(method, isWorkloadMethod(method) ? QString() : node));
}

int ScriptBridge::openStream(const QString &method, const QCborMap &params, const JsValue &onLine)
{
    const int id = m_nextId++;
    m_callbacks.insert(id, onLine);
    const QSharedPointer<Remote> remote(new Remote, &QObject::deleteLater);
    remote->moveToThread(m_client.thread());
    m_remotes.insert(id, remote);
    QMetaObject::invokeMethod(&m_client, [this, id, method, params, remote] {
        remote->stream = opened(method, params);
        session::ByteStream *stream = remote->stream.get();
        QObject::connect(
            stream, &session::ByteStream::received, remote.get(),
            [this, id, target = remote.get()](const QByteArray &bytes) {
                for (const QString &line : target->take(bytes))
                    QMetaObject::invokeMethod(this, [this, id, line] { deliver(id, line); });
            });
        QObject::connect(
            stream, &session::ByteStream::ended, remote.get(), [this, id](const Error &error) {
                QMetaObject::invokeMethod(this, [this, id, error] { streamEnded(id, error); });
            });
    });
    return id;
}

/// Runs in the client's thread. Destroying `owner` cancels it.
QFuture<Result<QStringList>>
ScriptBridge::collectLines(QObject *owner, const QString &method, const QCborMap &params)
{
    const auto promise = std::make_shared<QPromise<Result<QStringList>>>();
    const auto lines = std::make_shared<QStringList>();
    const session::Staleness staleness = session::stalenessOf(m_client);
    auto *const remote = new Remote;
    remote->setParent(owner);
    remote->stream = opened(method, params);
    promise->start();
    QObject::connect(
        remote->stream.get(), &session::ByteStream::received, remote,
        [remote, lines](const QByteArray &bytes) { *lines += remote->take(bytes); });
    QObject::connect(
        remote->stream.get(), &session::ByteStream::ended, remote, [=](const Error &error) {
            if (staleness.isTotal() && method.startsWith(QLatin1String("store."))) {
                for (QString &line : *lines)
                    line = textOf(session::markStale(parsed(line), staleness).toJsonObject());
            }
            promise->addResult(
                error.code.isEmpty() ? Result<QStringList>(*lines) : qd::fail(error));
            promise->finish();
            remote->deleteLater();
        });
    return promise->future();
}

QStringList ScriptBridge::readStream(const QString &method, const QString &params)
{
    QCborMap map = parsed(params);
    if (refuseChange(method, map) || refuseLoss(method, map))
        return {};
    const auto start = [this, owner = m_readings, method, map] {
        return collectLines(owner.get(), method, map);
    };
    return halt<QStringList>(start).value_or(QStringList());
}

QString ScriptBridge::publishRelease(const QString &path, const QString &params)
{
    if (refuseChange(QStringLiteral("release.publish")))
        return {};
    const auto request = api::fromCbor<api::ReleasePublish>(parsed(params));
    if (!request) {
        raise(request.error());
        return {};
    }
    const auto release = halt<Release>(
        [this, path, request] { return session::publishRelease(m_client, path, *request); });
    return release ? toScriptJson(codec::toCbor(*release)) : QString();
}

QString ScriptBridge::importImage(const QString &path, const QString &name)
{
    if (refuseChange(QStringLiteral("image.import")))
        return {};
    const auto last =
        halt<api::ImageProgress>([this, path, name] { return uploadImage(m_client, path, name); });
    return last ? toScriptJson(
                      {{QStringLiteral("names"), QCborArray::fromStringList(last->names)},
                       {QStringLiteral("warnings"), QCborArray::fromStringList(last->warnings)}})
                : QString();
}

QString ScriptBridge::exportStore(const QString &key, bool includesSecrets)
{
    session::StoreGet request;
    request.key = key;
    request.recursive = true;
    request.quorum = true;
    const auto read = halt<session::StoreAnswer>(
        [this, request] { return session::ClusterApi(m_client).storeRead(request); });
    if (!read)
        return {};
    const session::StoreFile file = session::storeFileOf(*read, includesSecrets);
    if (file.hasSecrets)
        m_engine.m_system->makeFilesPrivate();
    return QString::fromUtf8(session::toText(file));
}

QString ScriptBridge::importStore(const QString &text, const QString &target, bool write)
{
    if (write && refuseChange(QStringLiteral("store.import")))
        return {};
    const auto file = session::storeFileFrom(text.toUtf8());
    if (!file) {
        raise(file.error());
        return {};
    }
    const QString to = target.isEmpty() ? file->key : target;
    const auto plan = halt<QList<session::ImportStep>>(
        [this, file, to] { return session::plannedImport(m_client, *file, to); });
    if (!plan)
        return {};
    session::ImportOutcome outcome;
    if (write) {
        const auto done = halt<session::ImportOutcome>(
            [this, plan] { return session::runImport(m_client, *plan); });
        if (!done)
            return {};
        outcome = *done;
    }
    return textOf(session::importJson(*plan, outcome));
}

QString ScriptBridge::restartMembers(bool all, const QStringList &nodeIds, double seconds, bool run)
{
    if (run && refuseChange(QStringLiteral("agent.restart")))
        return {};
    const auto members =
        halt<QList<RaftStatus>>([this] { return session::surveyMembers(m_client); });
    if (!members)
        return {};
    const auto plan = session::planRestart(*members, {all, nodeIds});
    if (!plan) {
        raise(plan.error());
        return {};
    }
    if (run) {
        const session::RestartOptions options{*plan, int(seconds * 1000)};
        const auto done = halt<void>([this, options] {
            return session::runRestart(m_client, options, [](const QString &) {});
        });
        if (!done)
            return {};
    }
    return textOf(session::restartJson(*plan));
}

QString ScriptBridge::startup(const QString &node)
{
    const auto all = halt<QList<UnitLinks>>(
        [this, node] { return session::NodeUnitsApi(m_client, node).allLinks(); });
    if (!all)
        return {};
    return textOf(session::startupJson(session::startupOf(*all, session::UnitWeb(*all).goal())));
}

QString ScriptBridge::why(const QString &node, const QString &unit)
{
    const auto all = halt<QList<UnitLinks>>(
        [this, node, unit] { return session::NodeUnitsApi(m_client, node).allLinks(unit); });
    if (!all)
        return {};
    const session::UnitWeb web(*all);
    return textOf(session::tiesJson(web.chain(web.goal(), web.unitOf(unit))));
}

QString
ScriptBridge::checkEdit(const QString &node, const QString &unit, const QString &text, bool full)
{
    Result<session::NodeUnitFiles> now; // a whole file counts by itself
    if (!full)
        now = halt<session::NodeUnitFiles>(
            [this, node, unit] { return session::NodeUnitsApi(m_client, node).files(unit); });
    if (!now)
        return {};
    const auto problems = session::checkEdit(unit, text, full, now->files);
    return toScriptJson({{QStringLiteral("items"), codec::listToCbor(problems)}});
}

QString ScriptBridge::workflow(const QString &name, const QString &params)
{
    const QJsonObject request = parsed(params).toJsonObject();
    const bool isChange = isChangingWorkflow(name, request);
    if (isChange && refuseChange("cluster." + name))
        return {};
    const auto work = isRepeating()
                          ? Result<Workflow>()
                          : prepareWorkflow(name, request, *m_engine.m_system, m_engine.m_options);
    if (!work) {
        raise(work.error());
        return {};
    }
    if (m_engine.m_options.dryRun && (isChange || writesFiles(name))) {
        QJsonObject shown = request;
        for (const QString &secret : QStringList{
                 "backupTarget", "compose", "environment", "logins", "objects", "options",
                 "secrets", "set", "sudoPassword", "values", "variables"}) {
            if (shown.contains(secret))
                shown[secret] = "***";
        }
        static const QRegularExpression login(R"(://[^/"]*@)");
        print("dry-run: " + name + u' ' + textOf(shown).replace(login, "://***@"));
        return QStringLiteral(R"({"dryRun":true})");
    }
    const auto reply = halt<QJsonObject>(
        [this, work, owner = m_readings] { return runInScope(owner.get(), (*work)(m_client)); });
    return textOf(reply.value_or(QJsonObject()));
}

void ScriptBridge::endStream(int id)
{
    forget(id);
}

void ScriptBridge::cancelAll()
{
    m_callbacks.clear();
    m_endings.clear();
    m_remotes.clear();
    m_holds = 0;
    m_queuedOperations.clear();
    m_startedOperations = 0;
    QMetaObject::invokeMethod(&m_client, [owner = m_readings] {
        for (QObject *const reading : owner->children())
            reading->deleteLater();
    });
}

void ScriptBridge::forget(int id)
{
    m_callbacks.remove(id);
    m_endings.remove(id);
    m_remotes.remove(id);
    // The script may be in the middle of a callback: look again when it is out of it.
    m_engine.checkIdleLater();
}

void ScriptBridge::deliver(int id, const QString &text)
{
    m_engine.callBack(m_callbacks.value(id), {text});
}

void ScriptBridge::streamEnded(int id, const Error &error)
{
    if (!m_callbacks.contains(id))
        return;
    if (m_endings.contains(id)) {
        m_engine.callBack(
            m_endings.take(id),
            error.code.isEmpty() ? QVariantList() : QVariantList{m_engine.errorObject(error)});
    } else if (!error.code.isEmpty()) {
        m_engine.m_status = 1;
        m_engine.say(session::errorText(error), OutputKind::Error);
    }
    forget(id);
}

void ScriptBridge::sleep(double milliseconds)
{
    m_engine.m_turn.startedMs.store(0);
    const QDeadlineTimer end(qint64(qBound(0.0, milliseconds, kLongestSleepMs)), Qt::PreciseTimer);
    while (!end.hasExpired() && !m_engine.m_interrupted.load())
        QThread::msleep(quint64(qMin<qint64>(end.remainingTime(), kCancelCheckInterval.count())));
    m_engine.startClock();
}

void ScriptBridge::delay(double milliseconds, const JsValue &done)
{
    const int id = m_nextId++;
    m_callbacks.insert(id, done);
    QTimer::singleShot(int(qBound(0.0, milliseconds, kLongestSleepMs)), this, [this, id] {
        m_engine.callBack(m_callbacks.take(id));
    });
}

void ScriptBridge::release()
{
    --m_holds;
    m_engine.checkIdleLater();
}

void ScriptBridge::fail(const JsValue &error)
{
    m_engine.report(error);
}

void ScriptBridge::exit(int status)
{
    m_engine.finish(status);
}

} // namespace qd::scripting
