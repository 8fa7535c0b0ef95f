// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/rkt_runtime.h"

#include "agent/containers/native/counters.h"
#include "agent/containers/native/exec_attachment.h"
#include "agent/containers/rkt/stage1.h"
#include "agent/containers/rkt/store.h"
#include "agent/containers/service/syntax.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/base/single_shot_timer.h"

#include <QFileSystemWatcher>
#include <QPointer>
#include <sys/stat.h>

namespace qd::appc {
namespace {

constexpr int kUnknownAppExitCode = 255;
constexpr int kReloadDelayMs = 50;
/// Of an image's annotations and dependencies: rows reach every viewer.
constexpr qsizetype kMaxRowTextLength = 256;

struct RktSnapshot {
    QList<Pod> pods;
    QList<Image> images;
};

struct AppOfPod {
    Pod pod;
    AppRecord app;
};

Image rktImageRow(const StoredImage &image, const QList<StoredImage> &all, const QList<Pod> &pods)
{
    Image row;
    row.name = image.name().left(2 * kMaxRowTextLength);
    row.runtime = images::kRktRuntime;
    row.digest = image.key().replace(u'-', u':');
    row.sizeBytes = image.record.sizeBytes;
    row.created =
        QDateTime::fromString(valueOf(image.manifest.annotations, "created"), Qt::ISODate);
    row.signer = image.record.signer.left(kMaxRowTextLength);
    row.signerKey = formatFingerprint(image.record.fingerprint);
    for (const char *name : {"authors", "homepage", "documentation"}) {
        if (const QString value = valueOf(image.manifest.annotations, name); !value.isEmpty())
            row.annotations.append(QString(name) + ": " + value.left(kMaxRowTextLength));
    }
    const auto tree =
        resolveTree(image, [&all](const Dependency &wanted) { return findByName(all, wanted); });
    if (!tree)
        row.message = tree.error().text();
    // Reversed, each image precedes its own dependencies.
    for (const TreeNode &node : tree.value_or(ImageTree())) {
        if (const qsizetype depth = node.whitelists.size() - 2; depth >= 0)
            row.dependencies.prepend(
                QString(2 * depth, u' ') + node.image.name().left(kMaxRowTextLength));
    }
    for (const Pod &pod : pods) {
        for (const AppRecord &app : pod.record.apps)
            row.containers += app.imageIds.contains(image.key()) ? 1 : 0;
    }
    return row;
}

Result<RktSnapshot> loadRktSnapshot()
{
    QStringList warnings;
    RktSnapshot snapshot{listPods(kDefaultDataDirectory, &warnings), {}};
    const QList<StoredImage> all = Store(kDefaultDataDirectory).list(&warnings);
    for (const StoredImage &image : all) {
        Image row = rktImageRow(image, all, snapshot.pods);
        if (std::ranges::count(snapshot.images, row.name, &Image::name) > 0)
            row.name += u'@' + image.key(12);
        snapshot.images.append(row);
    }
    for (const QString &warning : std::as_const(warnings))
        qCWarning(lcNode).noquote() << "rkt:" << warning;
    return snapshot;
}

Container rktContainerRow(const Pod &pod, const AppRecord &app)
{
    Container row;
    row.id = app.id;
    row.name = app.name + u'-' + pod.uuid.left(8);
    row.runtime = images::kRktRuntime;
    row.image = app.imageName;
    row.command = app.launch.process.arguments.join(u' ');
    row.created = pod.record.created;
    row.started = pod.record.started;
    row.finished = pod.record.finished;
    row.unit = pod.record.unit;
    if (pod.record.started.isValid() &&
        (!pod.isRunning() || app.exitCode || row.finished.isValid())) {
        row.state = Container::State::Exited;
        row.exitCode = app.exitCode.value_or(kUnknownAppExitCode);
    } else if (pod.isRunning()) {
        row.state = app.pid > 0 ? Container::State::Running : Container::State::Created;
        row.pid = app.pid;
        row.address = pod.record.sandbox.network == u"host" ? "host" : pod.record.address;
        for (const QString &text : pod.record.sandbox.ports)
            row.ports.append(
                containers::parsePort(text).value_or(containers::PortMapping()).text());
    }
    return row;
}

/// The log file of an app, which stage1 replaces when it is full.
class AppLog : public containers::Attachment {
public:
    /// `exitCode` gives nothing while the app may still write.
    AppLog(
        const QString &directory, const api::ContainerLogs &request, RktRuntime *runtime,
        std::function<std::optional<int>()> exitCode)
        : m_file(directory + "/log")
        , m_follows(request.follow)
        , m_exitCode(std::move(exitCode))
    {
        const auto wake = [this] { m_wake.start(); };
        if (m_follows) {
            m_watcher.addPath(directory);
            connect(&m_watcher, &QFileSystemWatcher::directoryChanged, this, wake);
            connect(&m_watcher, &QFileSystemWatcher::fileChanged, this, wake);
            connect(runtime, &RktRuntime::changed, this, wake);
        }
        m_pending = readFileBytes(directory + "/log.1", images::kMaxDocumentBytes).value_or("");
        m_pending += readMore();
        qsizetype start = m_pending.size() - (m_pending.endsWith('\n') ? 1 : 0);
        for (int lines = request.tail; lines > 0 && start >= 0; --lines)
            start = start > 0 ? m_pending.lastIndexOf('\n', start - 1) : -1;
        if (request.tail >= 0)
            m_pending = m_pending.mid(start + 1);
        wake();
    }

    void setPaused(bool paused) override
    {
        m_isPaused = paused;
        m_wake.start();
    }

private:
    static constexpr qsizetype kChunkBytes = 64 * 1024;

    QByteArray readMore()
    {
        // Stage1 writes no more to a file that it has replaced.
        struct stat opened {};
        struct stat named {};
        const bool isReplaced =
            stat(QFile::encodeName(m_file.fileName()), &named) == 0 &&
            (fstat(m_file.handle(), &opened) != 0 || opened.st_ino != named.st_ino);
        QByteArray bytes = m_file.isOpen() ? m_file.readAll() : QByteArray();
        if (isReplaced) {
            m_file.close();
            m_watcher.removePath(m_file.fileName());
            m_watcher.addPath(m_file.fileName());
            if (m_file.open(QIODevice::ReadOnly | QIODevice::Unbuffered))
                bytes += m_file.readAll();
        }
        return bytes;
    }

    void advance()
    {
        if (m_isPaused || m_hasFinished)
            return;
        const std::optional<int> exitCode = m_exitCode();
        if (m_pending.isEmpty() && m_follows)
            m_pending = readMore();
        const QByteArray chunk = m_pending.left(kChunkBytes);
        m_pending.remove(0, chunk.size());
        m_hasFinished = chunk.isEmpty() && (exitCode || !m_follows);
        if (m_hasFinished) {
            Q_EMIT finished(exitCode);
        } else if (!chunk.isEmpty()) {
            m_wake.start();
            Q_EMIT output(chunk, false);
        }
    }

    QFile m_file;
    const bool m_follows;
    const std::function<std::optional<int>()> m_exitCode;
    QFileSystemWatcher m_watcher;
    SingleShotTimer m_wake{[this] { advance(); }};
    QByteArray m_pending;
    bool m_isPaused = false;
    bool m_hasFinished = false;
};

} // namespace

class RktRuntime::Private {
public:
    Private(RktRuntime &runtime, const control::WorkloadSettings &settings);

    Result<AppOfPod> find(const QString &id) const;
    /// Runs rkt, and reloads.
    Task<> command(QStringList arguments);

    RktSnapshot snapshot;
    QThreadPool workers;

private:
    struct Stage1Watch {
        FileDescriptor process;
        QSocketNotifier exit{QSocketNotifier::Read};
    };

    Task<> reload();

    RktRuntime &m_runtime;
    QThreadPool m_loader; ///< one thread, so that snapshots arrive in order
    std::vector<std::unique_ptr<Stage1Watch>> m_watches;
    SingleShotTimer m_reloadDelay{[this] { reload().spawn(&m_tasks, ignore); }, kReloadDelayMs};
    QObject m_tasks; ///< last, so that its tasks end first
};

RktRuntime::Private::Private(RktRuntime &runtime, const control::WorkloadSettings &settings)
    : m_runtime(runtime)
{
    m_loader.setMaxThreadCount(1);
    workers.setMaxThreadCount(int(kMaxApps));
    // rkt reports its changes only there.
    if (!settings.unavailable.isEmpty() || settings.runDirectory != kAgentRunDirectory)
        return;
    const QString directory = kAgentRunDirectory + "/rkt";
    auto *const watcher = new QFileSystemWatcher(&m_tasks);
    if (!makeDirectory(directory) || !watcher->addPath(directory))
        qCWarning(lcNode).noquote() << "Cannot watch" << directory << "for rkt's pods and images";
    connect(watcher, &QFileSystemWatcher::directoryChanged, &m_tasks, [this] {
        m_reloadDelay.schedule();
    });
    m_reloadDelay.schedule();
}

Task<> RktRuntime::Private::reload()
{
    const auto loaded = co_await inWorker(m_loader, loadRktSnapshot);
    snapshot = loaded.value_or(RktSnapshot());
    m_watches.clear();
    for (const Pod &pod : std::as_const(snapshot.pods)) {
        if (!pod.isRunning() || pod.record.pid <= 0)
            continue;
        Stage1Watch &watch = *m_watches.emplace_back(std::make_unique<Stage1Watch>());
        watch.process = monitor::openProcess(pod.record.pid);
        if (!watch.process.isValid()) {
            if (errno == ESRCH)
                m_reloadDelay.schedule();
            continue;
        }
        watch.exit.setSocket(watch.process.get());
        watch.exit.setEnabled(true);
        connect(&watch.exit, &QSocketNotifier::activated, &m_tasks, [this, &watch] {
            watch.exit.setEnabled(false);
            m_reloadDelay.schedule();
        });
    }
    Q_EMIT m_runtime.changed();
    co_return {};
}

Result<AppOfPod> RktRuntime::Private::find(const QString &id) const
{
    for (const Pod &pod : snapshot.pods) {
        if (const auto app = std::ranges::find(pod.record.apps, id, &AppRecord::id);
            app != pod.record.apps.end())
            return AppOfPod{pod, *app};
    }
    return fail(code::notFound, QStringLiteral("Unknown container %1.").arg(id));
}

Task<> RktRuntime::Private::command(QStringList arguments)
{
    arguments = QStringList{"/proc/self/exe", "rkt"} + arguments;
    const nativeruntime::Program program{arguments};
    const auto ran = co_await inWorker(workers, runProgram, program);
    ignore(co_await reload());
    if (!ran)
        co_return fail(code::conflict, ran.error().message.section(u'\n', 0, 0));
    co_return {};
}

RktRuntime::RktRuntime(const control::FeatureContext &context)
    : d(std::make_unique<Private>(*this, context.workloads))
{
}

RktRuntime::~RktRuntime() = default;

QString RktRuntime::name() const
{
    return images::kRktRuntime;
}

QList<Container> RktRuntime::containers() const
{
    QList<Container> rows;
    for (const Pod &pod : std::as_const(d->snapshot.pods)) {
        for (const AppRecord &app : pod.record.apps)
            rows.append(rktContainerRow(pod, app));
    }
    return rows;
}

QList<Container> RktRuntime::machines() const
{
    QList<Container> rows;
    for (const Pod &pod : std::as_const(d->snapshot.pods)) {
        const auto leader =
            std::ranges::find_if(pod.record.apps, [](const AppRecord &app) { return app.pid > 0; });
        if (!pod.isRunning() || !pod.record.ownsUnit || leader == pod.record.apps.end())
            continue;
        Container &row = rows.emplace_back(rktContainerRow(pod, *leader));
        row.id = pod.uuid;
        row.name = "rkt-" + pod.uuid;
    }
    return rows;
}

Task<containers::Started> RktRuntime::run(api::ContainerRun)
{
    co_return fail(code::unsupported, "Start a pod with rkt run, on the node or in a unit.");
}

Task<> RktRuntime::act(QString id, api::ContainerAction action)
{
    QD_CO_TRY_ASSIGN(found, d->find(id));
    const bool removes = action.verb == u"remove";
    if (!removes && action.verb != u"stop" && action.verb != u"kill")
        co_return fail(
            code::unsupported,
            "Cannot " + action.verb + " a rkt pod: it can only be stopped, killed and removed.");
    if (action.verb == u"stop" && action.timeoutSeconds != 0 &&
        action.timeoutSeconds != kPodStopTimeout.count())
        co_return fail(code::unsupported, "The stop timeout of a rkt pod must be 10 seconds or 0.");
    const QStringList stop{
        "stop", action.verb == u"stop" && action.timeoutSeconds > 0 ? "--force=false" : "--force",
        found->pod.uuid};
    const QStringList remove{"rm", found->pod.uuid};
    Result<void> done;
    if (found->pod.isRunning() && (!removes || action.force))
        done = co_await d->command(stop);
    if (done && removes)
        done = co_await d->command(remove);
    co_return done;
}

Task<QString> RktRuntime::inspect(QString id)
{
    co_return d->find(id).map([](const AppOfPod &found) {
        const QByteArray manifest =
            readFileBytes(found.pod.path() + "/pod", images::kMaxDocumentBytes).value_or("");
        QJsonObject description{{"uuid", found.pod.uuid}, {"state", found.pod.state()}};
        description.insert(u"manifest", QJsonDocument::fromJson(manifest).object());
        description.insert(u"app", api::toMap(found.app).toJsonObject());
        return QString(QJsonDocument(description).toJson());
    });
}

Task<std::unique_ptr<containers::Attachment>>
RktRuntime::logs(QString id, api::ContainerLogs request)
{
    QD_CO_TRY_ASSIGN(found, d->find(id));
    const auto exitCode = [runtime = QPointer(this), id]() -> std::optional<int> {
        const auto now = runtime ? runtime->d->find(id) : fail(code::notFound, id);
        if (!now)
            return kUnknownAppExitCode;
        const Container row = rktContainerRow(now->pod, now->app);
        const bool hasEnded =
            row.state == Container::State::Exited && (now->app.pid == 0 || !now->pod.isRunning());
        return hasEnded ? std::optional(row.exitCode) : std::nullopt;
    };
    api::ContainerLogs selection = request;
    selection.follow = request.follow && found->pod.isRunning(); // otherwise its directory may move
    co_return std::make_unique<AppLog>(found->pod.appPath(found->app), selection, this, exitCode);
}

Task<std::unique_ptr<containers::Attachment>>
RktRuntime::exec(QString id, api::ContainerExec request)
{
    QD_CO_TRY_ASSIGN(found, d->find(id));
    const nativeruntime::Record record{.id = id, .launch = found->app.launch};
    const nativeruntime::Layout layout = found->pod.runtimeLayout();
    co_return co_await nativeruntime::ExecAttachment::start(
        d->workers, layout, record, found->app.pid, request);
}

Task<containers::Counters> RktRuntime::counters(QString id)
{
    QD_CO_TRY_ASSIGN(found, d->find(id));
    const bool hasOwnNetwork = found->pod.record.sandbox.network != u"host";
    co_return co_await inWorker(
        d->workers, nativeruntime::readLiveCounters, found->app.pid, hasOwnNetwork,
        found->app.launch.limits.memoryBytes);
}

QList<Image> RktRuntime::images() const
{
    return d->snapshot.images;
}

Task<> RktRuntime::removeImage(QString imageName)
{
    const QList<Image> rows = d->snapshot.images;
    const auto row = std::ranges::find(rows, imageName, &Image::name);
    if (row == rows.end())
        co_return fail(code::notFound, "No such image: " + imageName);
    const QStringList remove{"image", "rm", QString(row->digest).replace(u':', u'-')};
    const QStringList collect{"image", "gc"};
    auto done = co_await d->command(remove);
    if (done)
        done = co_await d->command(collect);
    co_return done;
}

void RktRuntime::onImagesChanged(QObject *receiver, std::function<void()> handler)
{
    connect(this, &RktRuntime::changed, receiver, std::move(handler));
}

} // namespace qd::appc
