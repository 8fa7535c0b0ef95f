// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/static_pods.h"

#include "agent/kube/core/static_pod.h"
#include "agent/kube/kubelet/engine/static_manifest.h"
#include "shared/base/log.h"
#include "shared/os/text_file.h"

#include <QDir>

namespace qd::kube::kubelet {
namespace {

/// Lets a writer finish.
constexpr std::chrono::milliseconds kScanDelay{250};
constexpr std::chrono::seconds kMirrorRetryDelay{3};

} // namespace

StaticPods::StaticPods(
    Context context, const control::FeatureContext &agent, const QString &directory,
    std::function<void()> changed)
    : m_context(std::move(context))
    , m_events(agent.events)
    , m_mayActivate(!agent.isWorker)
    , m_directory(directory.isEmpty() ? QString() : QDir(directory).absolutePath())
    , m_changed(std::move(changed))
{
    const auto scanSoon = [this] {
        if (!m_scanDelay.isActive())
            m_scanDelay.start(kScanDelay);
    };
    connect(&m_watcher, &QFileSystemWatcher::directoryChanged, this, scanSoon);
    connect(&m_watcher, &QFileSystemWatcher::fileChanged, this, scanSoon);
}

void StaticPods::start(const Pods &running)
{
    m_pods = running;
    m_scanDelay.start(0);
}

/// Also watches the closest existing parent, in which the directory may appear or be replaced.
void StaticPods::watch(const QStringList &files)
{
    if (const QStringList old = m_watcher.files() + m_watcher.directories(); !old.isEmpty())
        m_watcher.removePaths(old);
    QStringList problems;
    for (QString path = QFileInfo(m_directory).path(); m_watcher.directories().isEmpty();
         path = QFileInfo(path).path()) {
        if (QFileInfo(path).isDir() && !m_watcher.addPath(path)) {
            problems.append("cannot watch it; changes take effect when the agent restarts");
            break;
        }
    }
    for (const QString &path : QStringList{m_directory} + files) {
        if (QFileInfo::exists(path))
            m_watcher.addPath(path);
    }
    report(m_directory, problems);
}

void StaticPods::scan()
{
    const auto list = [this] {
        QStringList paths;
        const QStringList patterns{"*.yaml", "*.yml", "*.json"};
        for (const QString &name : QDir(m_directory).entryList(patterns, QDir::Files, QDir::Name))
            paths.append(m_directory + u'/' + name);
        return paths;
    };
    QStringList paths;
    if (!m_directory.isEmpty()) {
        watch(list());
        paths = list(); // again, so that no change falls between the listing and the watch
    }
    const Pods before = std::exchange(m_pods, {});
    std::map<Key, QString> owners;
    for (const QString &path : std::as_const(paths)) {
        const QString name = QFileInfo(path).fileName();
        if (!m_watcher.files().contains(path))
            m_watcher.addPath(path);
        auto manifest = readFileBytes(path, kMaxConfigFileBytes).and_then([&](const auto &bytes) {
            return parseStaticManifest(name, bytes, m_context.nodeName);
        });
        QStringList problems = manifest ? manifest->warnings : QStringList{manifest.error().text()};
        for (const QJsonObject &pod : before) {
            if (!manifest && manifestFileOf(pod) == name) {
                manifest = StaticManifest{pod, {}};
                problems.last() += "; the last valid version keeps running";
            }
        }
        if (manifest && m_pods.size() >= kMaxManifests) {
            problems.append(QStringLiteral("more than %1 static pods").arg(kMaxManifests));
        } else if (manifest) {
            const auto owner = owners.emplace(keyOf(Kind::Pod, manifest->pod), name);
            if (owner.second)
                m_pods.insert(stringAt(manifest->pod, "metadata.uid"), manifest->pod);
            else
                problems.append(owner.first->second + " already has a pod of this name");
        }
        report(path, problems);
    }
    m_problems.removeIf([&](const auto &entry) {
        return entry.key().startsWith(m_directory + u'/') && !paths.contains(entry.key());
    });
    m_hasScanned = true;
    m_changed();
    requestMirroring();
}

void StaticPods::report(const QString &subject, const QStringList &problems)
{
    if (m_problems.value(subject) == problems)
        return;
    if (problems.isEmpty()) {
        m_problems.remove(subject);
        return;
    }
    m_problems.insert(subject, problems);
    ClusterEvent event;
    event.severity = ClusterEvent::Severity::Warning;
    event.kind = QStringLiteral("manifest.problem");
    event.subject = subject;
    event.message = QStringLiteral("Static pod %1: %2").arg(subject, problems.join("; "));
    qCWarning(lcNode).noquote() << event.message;
    m_events.record(event);
}

void StaticPods::requestMirroring()
{
    m_needsMirroring = true;
    if (m_hasScanned && !m_mirroring.isRunning())
        m_mirroring = mirrorAll().spawn(this, ignore);
}

Task<> StaticPods::mirrorAll()
{
    co_await yield(); // leaves the cache's signal
    while (std::exchange(m_needsMirroring, false)) {
        auto done = co_await removeStaleMirrors();
        if (done && m_mayActivate && !m_pods.isEmpty() && !m_context.cache.isActive())
            done = co_await m_context.api.activate();
        const Pods pods = m_pods;
        for (const QJsonObject &pod : pods) {
            const auto created = co_await createMirror(pod);
            done = done ? created : done;
        }
        if (!done) {
            m_needsMirroring = true;
            co_await sleepFor(kMirrorRetryDelay);
        }
    }
    co_return {};
}

/// A mirror that a client has deleted is removed at once, and then created again.
Task<> StaticPods::removeStaleMirrors()
{
    const std::vector<ObjectPtr> bound = m_context.state().podsOnNode(m_context.nodeName);
    for (const ObjectPtr &pod : bound) {
        if (!isStaticPodUid(pod->uid) || (m_pods.contains(pod->uid) && !pod->deleting))
            continue;
        DeleteOptions options;
        options.gracePeriodSeconds = 0;
        options.uid = pod->uid;
        QD_CO_TRY(co_await m_context.api.remove(pod->key, options));
    }
    co_return {};
}

Task<> StaticPods::createMirror(QJsonObject pod)
{
    const Key key = keyOf(Kind::Pod, pod);
    const State &state = m_context.state();
    const ObjectPtr node = state.find({Kind::Node, {}, m_context.nodeName});
    const ObjectPtr ns = state.find({Kind::Namespace, {}, key.ns});
    const ObjectPtr existing = state.find(key);
    QStringList problems;
    if (node && (!ns || ns->deleting))
        problems.append("no mirror pod, because the namespace does not exist");
    else if (existing && !isStaticPodUid(existing->uid))
        problems.append("no mirror pod, because another pod has its name");
    report(key.ns + u'/' + key.name, problems);
    if (!node || existing || !problems.isEmpty())
        co_return {};
    const QJsonObject owner{
        {"apiVersion", "v1"},
        {"kind", "Node"},
        {"name", node->key.name},
        {"uid", node->uid},
        {"controller", true}};
    setAt(pod, "metadata.ownerReferences", QJsonArray{owner});
    removeAt(pod, "status");
    WriteOptions options;
    options.uid = stringAt(pod, "metadata.uid");
    const auto created = co_await m_context.api.create(Kind::Pod, pod, options);
    co_return created.map([](const Written &) {});
}

} // namespace qd::kube::kubelet
