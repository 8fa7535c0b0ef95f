// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/native_runtime.h"

#include "agent/containers/native/app_armor.h"
#include "agent/containers/native/blocking.h"
#include "agent/containers/native/container_files.h"
#include "agent/containers/native/counters.h"
#include "agent/containers/native/exec_attachment.h"
#include "agent/containers/native/instance.h"
#include "agent/containers/native/log_attachment.h"
#include "agent/containers/native/probe_runners.h"
#include "agent/containers/native/run_attachment.h"
#include "agent/containers/service/limit_support.h"
#include "agent/host/trash/node_trash.h"
#include "shared/async/async.h"
#include "shared/base/string_utils.h"
#include "shared/os/files.h"
#include "shared/os/text_file.h"

#include <QCborMap>
#include <QCoreApplication>
#include <QFileInfo>
#include <QJsonDocument>
#include <QSysInfo>
#include <QTimeZone>

namespace qd::nativeruntime {
namespace {

/// The workers mostly wait for other programs.
constexpr int kMaxWorkers = 16;
constexpr int kIdBytes = 16;

images::PullPolicy pullPolicy(const QString &text)
{
    if (text == u"always")
        return images::PullPolicy::Always;
    return text == u"never" ? images::PullPolicy::Never : images::PullPolicy::Missing;
}

Result<Record>
planRecord(const api::ContainerRun &request, const images::UnpackedImage &image, const Clock &clock)
{
    Record record;
    record.id = randomHex(kIdBytes);
    record.name = request.name;
    record.image = request.image;
    record.imageDigest = image.digest;
    record.imageRoot = QFileInfo(image.rootDirectory).absoluteFilePath();
    record.created = QDateTime::fromMSecsSinceEpoch(clock.wallUs() / 1000, QTimeZone::utc());
    QD_TRY_ASSIGN(sandbox, planSandbox(request, record.id, QSysInfo::machineHostName()));
    QD_TRY_ASSIGN(launch, planLaunch(request, image.config, sandbox->hostname));
    record.sandbox = *sandbox;
    record.launch = *launch;
    return record;
}

Result<QString> describe(const Layout &layout, const Record &record, const monitor::Status &status)
{
    QJsonObject json = api::toMap(record).toJsonObject();
    json.insert(u"unit", unitName(record));
    json.insert(u"dataDirectory", layout.data(record.id));
    json.insert(u"restarts", status.restarts);
    if (const auto config =
            readFileBytes(layout.bundle(record.id) + "/config.json", 2 * kMaxRecordBytes))
        json.insert(u"oci", QJsonDocument::fromJson(*config).object());
    return QString::fromUtf8(QJsonDocument(json).toJson());
}

/// Keeps `instance` alive while its operation runs.
Task<> holding([[maybe_unused]] std::shared_ptr<Instance> instance, Task<> operation)
{
    co_return co_await operation;
}

} // namespace

NativeRuntime::NativeRuntime(const control::FeatureContext &context, images::NativeImages &images)
    : m_images(images)
    , m_journalDirectory(context.journalDirectory)
    , m_unavailable(context.workloads.unavailable)
    , m_trash(std::make_unique<trash::NodeTrash>(context))
{
    if (!m_unavailable.isEmpty())
        return;
    const Layout layout{
        QFileInfo(context.workloads.stateDirectory).absoluteFilePath(),
        QFileInfo(context.workloads.runDirectory).absoluteFilePath(),
        QCoreApplication::applicationDirPath() + "/quarterdeck-monitor"};
    m_services.reset(new Services{
        layout,
        context.clock,
        context.events,
        ContainerUnits(context.engineSocket),
        {},
        QThreadPool()});
    m_services->trash = m_trash.get();
    m_services->workers.setMaxThreadCount(kMaxWorkers);
    m_logThread.setObjectName(QStringLiteral("container-logs"));
    if (QFileInfo::exists(layout.containers()))
        recover();
    m_images.setUsage([this] {
        QMap<QString, int> usage;
        for (const auto &[id, instance] : m_instances)
            ++usage[instance->record().imageDigest];
        return usage;
    });
}

NativeRuntime::~NativeRuntime()
{
    if (m_services)
        m_images.setUsage([] { return QMap<QString, int>(); });
    m_logThread.quit();
    m_logThread.wait();
}

/// Synchronous, so that no image is collected and no name is reused before the records are known.
void NativeRuntime::recover()
{
    const StoredContainers stored = loadContainers(m_services->layout);
    for (const Error &error : stored.errors)
        m_services->report({}, error);
    for (const StoredContainer &container : stored.containers) {
        const InstancePointer instance = add(container.record);
        holding(instance, instance->recover(container.isCommitted, stored.hasRebooted))
            .spawn(&m_operations, [this, name = container.record.name](const Result<void> &done) {
                if (!done)
                    m_services->report(name, done.error());
            });
    }
}

NativeRuntime::InstancePointer NativeRuntime::add(const Record &record)
{
    auto instance = std::make_shared<Instance>(*m_services, record);
    m_instances.emplace(record.id, instance);
    if (record.pod)
        m_podContainers.insert(record.pod->uid, instance.get());
    connect(instance.get(), &Instance::changed, this, [this, changing = instance.get()] {
        const std::optional<PodMember> &pod = changing->record().pod;
        if (changing->isRemoved() || changing->status().pid == 0)
            m_probeRunners.remove(changing->record().id);
        if (changing->isRemoved()) {
            if (pod)
                m_podContainers.remove(pod->uid, changing);
            m_instances.erase(changing->record().id); // its operation still holds it
            m_images.usageChanged();
        }
        if (pod)
            Q_EMIT podChanged(pod->uid);
        else
            Q_EMIT changed();
    });
    connect(instance.get(), &Instance::monitorExited, this, [this, id = record.id] {
        if (const auto exited = find(id))
            holding(*exited, (*exited)->handleMonitorExit())
                .spawn(&m_operations, ignore); // it reports its own errors
    });
    return instance;
}

QList<Container> NativeRuntime::containers() const
{
    QList<Container> rows;
    for (const auto &[id, instance] : m_instances) {
        if (!instance->record().pod) // their arguments may contain secrets
            rows.append(instance->container());
    }
    return rows;
}

QMultiMap<QString, QString> NativeRuntime::unenforcedLimits() const
{
    if (m_instances.empty())
        return {};
    const auto support = containers::LimitSupport::detect();
    QMultiMap<QString, QString> names;
    for (const auto &[id, instance] : m_instances) {
        const Container container = instance->container();
        if (container.state != Container::State::Running)
            continue;
        const Launch &launch = instance->record().launch;
        for (const QString &cause : containers::limitWarnings(launch.limits, support))
            names.insert(cause, container.name);
        if (lacksNamedProfile(launch))
            names.insert(
                "The AppArmor profile is not enforced: the node has no AppArmor", container.name);
    }
    return names;
}

Task<containers::Started> NativeRuntime::run(api::ContainerRun request)
{
    if (!m_services)
        co_return fail(code::unsupported, m_unavailable);
    QD_CO_TRY_ASSIGN(image, co_await m_images.prepare(request.image, pullPolicy(request.pull)));
    QD_CO_TRY_ASSIGN(record, planRecord(request, *image, m_services->clock));
    for (const auto &[id, other] : m_instances) {
        if (!other->record().pod && other->record().name == record->name)
            co_return fail(
                code::conflict,
                QStringLiteral("The name %1 is already in use on this node.").arg(record->name));
    }
    const InstancePointer instance = add(*record);
    const auto caller = std::make_shared<bool>(); // expires if this task is cancelled
    QD_CO_TRY(co_await complete(instance, instance->create(caller, request.attach)));
    m_images.usageChanged();
    containers::Started started{instance->container(), nullptr};
    if (request.attach)
        started.output = std::make_unique<RunAttachment>(*instance, instance->takeOutput());
    co_return std::move(started);
}

Task<> NativeRuntime::runInPod(Record record)
{
    const InstancePointer instance = add(record);
    if (record.pod)
        Q_EMIT podChanged(record.pod->uid);
    const bool attaches = record.pod && record.pod->holdsOutput;
    const auto created = co_await complete(instance, instance->create(instance, attaches));
    m_images.usageChanged();
    co_return created;
}

Task<std::unique_ptr<containers::Attachment>> NativeRuntime::attach(QString id, bool withInput)
{
    QD_CO_TRY_ASSIGN(found, findRunning(id));
    Instance &instance = **found;
    QD_CO_TRY(co_await complete(*found, instance.attach(withInput)));
    co_return std::make_unique<RunAttachment>(
        instance, instance.takeOutput(), instance.takeInput());
}

Result<std::unique_ptr<containers::Attachment>> NativeRuntime::attachFromStart(const QString &id)
{
    QD_TRY_ASSIGN(found, find(id));
    Instance &instance = **found;
    FileDescriptor output = instance.takeOutput();
    if (!output.isValid())
        return fail(code::conflict, "The container's output is not held; read its log instead");
    return std::make_unique<RunAttachment>(instance, std::move(output), instance.openOnlyInput());
}

Task<> NativeRuntime::act(QString id, api::ContainerAction action)
{
    QD_CO_TRY_ASSIGN(instance, find(id));
    co_return co_await complete(*instance, (*instance)->act(std::move(action)));
}

Task<QString> NativeRuntime::inspect(QString id)
{
    QD_CO_TRY_ASSIGN(instance, find(id));
    co_return co_await inWorker(
        m_services->workers, describe, m_services->layout, (*instance)->record(),
        (*instance)->status());
}

Task<std::unique_ptr<containers::Attachment>>
NativeRuntime::logs(QString id, api::ContainerLogs request)
{
    co_return readLog(id, {request.tail, request.follow});
}

Result<std::unique_ptr<containers::Attachment>>
NativeRuntime::readLog(const QString &id, const LogSelection &selection)
{
    QD_TRY_ASSIGN(instance, find(id));
    m_logThread.start();
    return std::make_unique<LogAttachment>(
        **instance, selection, m_journalDirectory, m_services->clock, m_logThread);
}

Task<std::unique_ptr<containers::Attachment>>
NativeRuntime::exec(QString id, api::ContainerExec request)
{
    QD_CO_TRY_ASSIGN(instance, findRunning(id));
    const Record &record = (*instance)->record();
    if ((*instance)->status().state == monitor::Status::State::Paused)
        co_return fail(
            code::conflict,
            QStringLiteral("Container %1 is paused; unpause it first.").arg(record.name));
    auto started = co_await ExecAttachment::start(
        m_services->workers, m_services->layout, record, (*instance)->status().pid,
        std::move(request));
    if (!started)
        co_return fail(started.error().during(
            QStringLiteral("Cannot run the command in container %1").arg(record.name)));
    co_return std::move(started);
}

std::shared_ptr<ProbeRunners> NativeRuntime::probeRunners(const QString &id)
{
    const auto instance = findRunning(id);
    if (!instance || (*instance)->status().state != monitor::Status::State::Running)
        return nullptr;
    std::shared_ptr<ProbeRunners> &runners = m_probeRunners[id];
    if (!runners)
        runners = std::make_shared<ProbeRunners>(
            *m_services, (*instance)->record(), (*instance)->status().pid);
    return runners;
}

Task<containers::Counters> NativeRuntime::counters(QString id)
{
    QD_CO_TRY_ASSIGN(instance, findRunning(id));
    const Record &record = (*instance)->record();
    const bool hasOwnNetwork = record.sandbox.network != u"host";
    co_return co_await inWorker(
        m_services->workers, readLiveCounters, (*instance)->status().pid, hasOwnNetwork,
        record.launch.limits.memoryBytes);
}

Result<NativeRuntime::InstancePointer> NativeRuntime::find(const QString &id) const
{
    const auto found = m_instances.find(id);
    if (found == m_instances.end())
        return fail(code::notFound, QStringLiteral("Unknown container %1.").arg(id));
    return found->second;
}

Result<NativeRuntime::InstancePointer> NativeRuntime::findRunning(const QString &id) const
{
    auto instance = find(id);
    if (instance && (*instance)->status().pid == 0)
        return fail(
            code::conflict,
            QStringLiteral("Container %1 is not running.").arg((*instance)->record().name));
    return instance;
}

/// Runs an operation to its end, even if the awaiting task is cancelled.
Task<> NativeRuntime::complete(InstancePointer instance, Task<> operation)
{
    return shielded(&m_operations, holding(std::move(instance), std::move(operation)));
}

} // namespace qd::nativeruntime
