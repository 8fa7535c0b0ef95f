// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/csi_drivers.h"

#include "shared/async/backoff.h"
#include "shared/base/log.h"
#include "shared/net/grpc/channel.h"
#include "shared/os/files.h"

#include <QDir>
#include <sys/stat.h>

namespace qd::kube::kubelet::csi {
namespace {

constexpr std::chrono::seconds kVolumeCallTimeout{120};
constexpr std::chrono::seconds kHandshakeTimeout{10};
constexpr std::chrono::seconds kRescanDelay{5};
constexpr qsizetype kMaxDriverErrorLength = 1024;
constexpr const char *kRegistrationService = "/pluginregistration.Registration/";

Task<QByteArray> callSocket(
    QString path, QByteArray service, QByteArray method, QByteArray request,
    std::chrono::seconds timeout)
{
    grpc::Channel channel(path, kMaxResponseBytes);
    grpc::CallOptions options;
    options.metadata.emplace_back(
        "grpc-timeout", QByteArray::number(qint64(timeout.count())) + 'S');
    options.timeoutMs = int(timeout.count() * 1000);
    auto calling = fromCallback<QByteArray>(
        [&](const auto &done) { channel.call(service + method, request, options, done); });
    auto response = co_await calling;
    if (!response)
        response.error().message = QString::fromLatin1(method) + ": " +
                                   response.error().message.left(kMaxDriverErrorLength);
    co_return response;
}

} // namespace

Task<QByteArray> callNode(QString endpoint, QByteArray method, QByteArray request)
{
    return callSocket(
        std::move(endpoint), "/csi.v1.Node/", std::move(method), std::move(request),
        kVolumeCallTimeout);
}

bool isFinalError(const Error &error)
{
    using enum grpc::Code;
    const QList<grpc::Code> pending{
        Cancelled, DeadlineExceeded, Unavailable, ResourceExhausted, Aborted};
    return error.code == code::unreachable ||
           (error.code == grpc::kStatusError && !pending.contains(grpc::statusOf(error)));
}

bool isMissingVolume(const Error &error)
{
    return grpc::statusOf(error) == grpc::Code::NotFound;
}

Drivers::Drivers(const Context &context, std::function<void()> registered)
    : m_context(context)
    , m_registered(std::move(registered))
{
    for (const char *name : {"", "/plugins", "/plugins_registry", "/pods"})
        ignore(makeDirectory(kKubeletDirectory + name, 0750)); // scan() reports a failure
    connect(
        &m_watcher, &QFileSystemWatcher::directoryChanged, this, [this] { m_scanTimer.start(0); });
    connect(&context.cache, &Cache::changed, this, [this](const Change &change) {
        if (change.object().key.name == m_context.nodeName &&
            (change.kind() == kinds::kCsiNode || change.kind() == Kind::Node))
            m_scanTimer.start(0);
    });
    m_scanTimer.start(0);
}

Result<Driver> Drivers::find(const QString &name) const
{
    const Socket *newest = nullptr;
    for (const auto &[path, each] : m_sockets) {
        if (each.driver && each.driver->name == name &&
            (!newest || newest->identity < each.identity))
            newest = &each;
    }
    if (!newest)
        return fail(
            code::notFound,
            "driver name " + name + " not found in the list of registered CSI drivers");
    return *newest->driver;
}

void Drivers::scan()
{
    const QDir directory(kKubeletDirectory + "/plugins_registry");
    if (m_watcher.directories().isEmpty() &&
        !(makeDirectory(directory.path(), 0750) && m_watcher.addPath(directory.path()))) {
        warn(errnoError("Cannot watch " + directory.path(), errno));
        m_scanTimer.start(kRescanDelay);
    }
    QMap<QString, std::pair<qint64, quint64>> found;
    for (const QString &name : directory.entryList(QDir::System)) {
        struct stat about {};
        if (found.size() < kMaxSockets &&
            stat(QFile::encodeName(directory.filePath(name)).constData(), &about) == 0 &&
            S_ISSOCK(about.st_mode))
            found.insert(
                directory.filePath(name),
                {about.st_mtim.tv_sec * 1'000'000 + about.st_mtim.tv_nsec / 1000, about.st_ino});
    }
    std::erase_if(m_sockets, [&found](const auto &entry) {
        return found.value(entry.first) != entry.second.identity;
    });
    for (auto each = found.cbegin(); each != found.cend(); ++each) {
        if (const auto [entry, isNew] = m_sockets.try_emplace(each.key()); isNew) {
            entry->second.identity = *each;
            keepTrying(each.key()).spawn(&entry->second.owner, ignore);
        }
    }
    if (m_publishing.isRunning())
        return m_scanTimer.start(100);
    m_publishing = publish().spawn(this, [this](const Result<void> &done) {
        if (!done) {
            warn(done.error().during("Cannot update the CSINode"));
            m_scanTimer.start(kRescanDelay);
        }
    });
}

Task<> Drivers::keepTrying(QString path)
{
    Backoff backoff(std::chrono::milliseconds(200), std::chrono::seconds(30));
    for (QString lastError;;) {
        const auto driver = co_await introduce(path);
        if (!std::exchange(m_sockets.at(path).isTried, true) || driver)
            m_scanTimer.start(0);
        if (driver) {
            m_sockets.at(path).driver = *driver;
            m_registered();
            co_return {};
        }
        // Nothing listens at the sockets that a reboot leaves behind.
        const QString text = driver.error().text();
        if (std::exchange(lastError, text) != text && driver.error().code != code::notFound)
            warn(driver.error().during("Cannot register " + path));
        co_await sleepFor(backoff.next());
    }
}

Task<Driver> Drivers::introduce(QString path)
{
    // A registrar exits if it is refused, which the lack of a quorum should not cause.
    if (!m_context.state().find({Kind::Node, {}, m_context.nodeName}))
        co_return fail(code::notFound, "the node is not known yet");
    auto reading = callSocket(path, kRegistrationService, "GetInfo", {}, kHandshakeTimeout);
    const auto info = co_await reading;
    if (!info && info.error().code == code::unreachable)
        co_return fail(code::notFound, info.error().message);
    QD_CO_TRY(info);
    auto driver = co_await examine(path, *info);
    if (!driver && driver.error().code == code::noLeader)
        co_return driver;
    auto notifying = callSocket(
        path, kRegistrationService, "NotifyRegistrationStatus",
        encodeRegistrationStatus(driver.map([](const Driver &) {})), kHandshakeTimeout);
    const auto notified = co_await notifying;
    if (driver && !notified)
        co_return fail(notified.error());
    co_return driver;
}

Task<Driver> Drivers::examine(QString path, QByteArray info)
{
    QD_CO_TRY_ASSIGN(plugin, decodePluginInfo(info));
    const QString endpoint = plugin->endpoint.isEmpty() ? path : plugin->endpoint;
    const QByteArray empty;
    auto response = co_await callNode(endpoint, "NodeGetInfo", empty);
    QD_CO_TRY_ASSIGN(node, response.and_then(decodeNodeInfo));
    response = co_await callNode(endpoint, "NodeGetCapabilities", empty);
    QD_CO_TRY_ASSIGN(capabilities, response.and_then(decodeCapabilities));
    NodeInfos own;
    own.insert(plugin->name, *node);
    QD_CO_TRY(co_await describe(own));
    co_return Driver{plugin->name, endpoint, *node, *capabilities};
}

Task<> Drivers::describe(NodeInfos drivers)
{
    const Key key{Kind::Node, {}, m_context.nodeName};
    const Mutation mutation = [drivers](QJsonObject &node) {
        return describeDrivers(node, drivers);
    };
    QD_CO_TRY(co_await m_context.api.mutate(key, QString(), mutation));
    co_return {};
}

Task<> Drivers::publish()
{
    const Key key{kinds::kCsiNode, {}, m_context.nodeName};
    const ObjectPtr node = m_context.state().find({Kind::Node, {}, key.name});
    const ObjectPtr current = m_context.state().find(key);
    NodeInfos drivers;
    bool isSettled = true;
    for (const auto &[path, each] : m_sockets) {
        isSettled = isSettled && each.isTried;
        if (each.driver)
            drivers.insert(each.driver->name, find(each.driver->name)->node);
    }
    if (!node || (!current && drivers.isEmpty()))
        co_return {};
    QJsonArray entries = driverEntriesOf(drivers);
    // After the agent's start, a driver keeps its entry until its socket has been tried.
    for (const auto &old : objectsAt(current ? current->json : QJsonObject(), "spec.drivers")) {
        if (!isSettled && !drivers.contains(stringAt(old, "name")))
            entries.append(old);
    }
    const Mutation mutation = [entries, node](QJsonObject &json) {
        const QJsonObject owner{
            {"apiVersion", "v1"}, {"kind", "Node"}, {"name", node->key.name}, {"uid", node->uid}};
        setAt(json, "metadata.name", node->key.name);
        setAt(json, "metadata.ownerReferences", QJsonArray{owner});
        setAt(json, "spec.drivers", entries);
        return Result<void>();
    };
    if (current) {
        QD_CO_TRY(co_await m_context.api.mutate(key, current->uid, mutation));
    } else {
        QJsonObject json;
        const WriteOptions options;
        QD_CO_TRY(mutation(json));
        QD_CO_TRY(co_await m_context.api.create(kinds::kCsiNode, json, options));
    }
    co_return co_await describe(drivers);
}

void Drivers::warn(const Error &error) const
{
    qCWarning(lcNode).noquote() << error.text().simplified();
    if (const ObjectPtr node = m_context.state().find({Kind::Node, {}, m_context.nodeName}))
        m_context.events.record(
            *node, "kubelet", EventType::Warning, "FailedPluginRegistration", error.text());
}

} // namespace qd::kube::kubelet::csi
