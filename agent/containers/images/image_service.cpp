// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/image_service.h"

#include "agent/cluster/control/cluster_collection.h"
#include "agent/cluster/control/peers.h"
#include "agent/containers/images/docker_mirror.h"
#include "agent/containers/images/docker_sync.h"
#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/importer.h"
#include "agent/containers/images/native_images.h"
#include "agent/containers/images/platform.h"
#include "agent/containers/images/skopeo.h"
#include "shared/async/shared_tasks.h"
#include "shared/base/invalid.h"

#include <QDir>
#include <QStandardPaths>

namespace qd::images {
namespace {

using ImageListing = api::ClusterListing<Image>;

Result<void> checkRuntimeName(const QString &runtime)
{
    if (runtime.isEmpty() || runtime == kNativeRuntime || runtime == kDockerRuntime)
        return {};
    return invalid(
        QStringLiteral("Unknown runtime %1. Available: docker, native").arg(quoted(runtime)));
}

bool isDockerInstalled()
{
    const QStringList directories{"/usr/sbin", "/usr/bin", "/usr/local/sbin", "/usr/local/bin"};
    return !QStandardPaths::findExecutable("dockerd", directories).isEmpty();
}

} // namespace

class ImageService::Private {
public:
    Private(const control::FeatureContext &context, DockerImages *docker);

    NativeLibrary &native() { return m_native; }
    Catalog &catalog() { return m_catalog; }
    ImageStore &files() { return m_store; }
    DockerSync *dockerSync() { return m_dockerSync ? &*m_dockerSync : nullptr; }
    void addRktImages(RktImages &rkt);
    void setObsoleteFilter(ObsoleteFilter filter) { m_obsolete = std::move(filter); }

private:
    void start(const control::FeatureContext &context);
    void serveMethods(rpc::Methods &methods);
    template <class Request, class Reply, class Run>
    void serveTask(rpc::Methods &methods, const api::Method<Request, Reply> &method, Run run);
    void publishRows();

    void startPull(const rpc::CallOf<api::kImagePull> &call);
    void startImport(const rpc::CallOf<api::kImageImport> &call);
    Task<api::ImageProgress> pull(api::ImagePull request, control::ProgressStream *stream);
    Task<> pullWithDocker(QString name);
    Task<> syncHere(api::ImageNames request);

    Result<QStringList> selectNodes(const QString &word) const;
    Task<ImageListing> remove(api::ImageRemove request);
    Task<ImageListing> removeFromRkt(api::ImageRemove request);
    Task<QString> removeFromCatalog(api::ImageRemove request);
    Task<api::ImageDeleted> deleteHere(api::ImageDelete request);
    Task<ImageListing> removeObsolete(QList<Image> rows);
    Task<ImageListing> prune(api::ImagePrune request);

    QString m_unavailable;
    store::StoreClient &m_clusterStore;
    DockerImages *m_docker;
    RktImages *m_rkt = nullptr;
    ObsoleteFilter m_obsolete;
    control::NodeLookup m_nodes;
    control::ClusterCollection<Image> m_rows;
    Transfers m_transfers;
    ImageStore m_store;
    Catalog m_catalog;
    Replicator m_replicator;
    NativeLibrary m_native;
    std::optional<DockerSync> m_dockerSync;
    std::optional<DockerMirror> m_dockerMirror;
    SharedTasks<void> m_dockerPulls;
    Importer m_importer;
    QObject m_tasks; ///< last, so that its tasks and connections end first
};

ImageService::Private::Private(const control::FeatureContext &context, DockerImages *docker)
    : m_unavailable(context.workloads.unavailable)
    , m_clusterStore(context.store)
    , m_docker(docker)
    , m_nodes(context)
    , m_rows(context.methods, m_nodes, api::kImages, api::kNodeImages, &Image::id, m_unavailable)
    , m_transfers(context.events)
    , m_store(QDir(context.workloads.stateDirectory).absoluteFilePath("images"))
    , m_catalog(context.store)
    , m_replicator(m_store, m_catalog, m_transfers, m_nodes)
    , m_native(context, m_store, m_catalog, m_replicator, m_transfers)
    , m_importer(m_store, m_catalog, m_transfers, m_nodes, [this](const api::ImageNames &names) {
        return syncHere(names);
    })
{
    serveMethods(context.methods);
    if (m_unavailable.isEmpty())
        start(context);
}

void ImageService::Private::start(const control::FeatureContext &context)
{
    const auto warn = [&events = context.events](const Error &error) {
        ClusterEvent event;
        event.severity = ClusterEvent::Severity::Warning;
        event.kind = QStringLiteral("image.failed");
        event.message = error.text();
        events.record(event);
    };
    if (const auto loaded = m_store.load(); !loaded)
        warn(loaded.error().during("Pulled images will be downloaded again"));
    const auto publish = [this] { publishRows(); };
    const QString runDirectory = context.workloads.runDirectory + "/images";
    const bool hasDocker = m_docker && isDockerInstalled();
    if (hasDocker) {
        m_dockerMirror.emplace(m_store, m_catalog, m_replicator);
        if (const auto started = m_dockerMirror->start(runDirectory); !started)
            warn(started.error().during("docker pull will not find imported images"));
    }
    if (m_docker) {
        m_dockerSync.emplace(
            *m_docker, m_store, m_catalog, m_replicator, m_transfers,
            hasDocker ? runDirectory + "/docker.pending" : QString());
        connect(m_docker, &DockerImages::changed, &m_tasks, publish);
    }
    connect(&m_transfers, &Transfers::changed, &m_tasks, publish);
    connect(&m_store, &ImageStore::changed, &m_tasks, publish);
    connect(&m_catalog, &Catalog::changed, &m_tasks, publish);
    connect(&m_native, &NativeLibrary::changed, &m_tasks, publish);
    connect(&m_catalog, &Catalog::unreadable, &m_tasks, [warn](const Error &error) {
        warn(error.during("Images are unavailable on this node"));
    });
    m_catalog.start();
}

template <class Request, class Reply, class Run>
void ImageService::Private::serveTask(
    rpc::Methods &methods, const api::Method<Request, Reply> &method, Run run)
{
    rpc::serve(methods, method, [this, run](const rpc::TypedCall<Request, Reply> &call) {
        if (m_unavailable.isEmpty())
            run(call.request()).spawn(&m_tasks, call);
        else
            call.reply(fail(code::unsupported, m_unavailable));
    });
}

void ImageService::Private::serveMethods(rpc::Methods &methods)
{
    m_rows.serveListing(methods, api::kImageList);
    rpc::serve(methods, api::kImagePull, this, &Private::startPull);
    rpc::serve(methods, api::kImageImport, this, &Private::startImport);
    serveTask(methods, api::kImageRemove, [this](const auto &request) { return remove(request); });
    serveTask(methods, api::kImagePrune, [this](const auto &request) { return prune(request); });
    serveTask(methods, api::kImageLogin, [this](const auto &request) {
        return setCredentials(&m_clusterStore, request);
    });
    serveTask(methods, api::kImageFetch, [this](const auto &request) {
        return m_replicator.prefetch(request);
    });
    serveTask(methods, api::kImageReadBlob, [this](const auto &request) {
        return m_replicator.read(request);
    });
    serveTask(methods, api::kImageSync, [this](const auto &request) { return syncHere(request); });
    serveTask(
        methods, api::kImageDelete, [this](const auto &request) { return deleteHere(request); });
    serveTask(methods, api::kImageCollect, [this](const auto &) { return m_native.prune(); });
}

void ImageService::Private::addRktImages(RktImages &rkt)
{
    m_rkt = &rkt;
    rkt.onImagesChanged(&m_tasks, [this] { publishRows(); });
}

void ImageService::Private::publishRows()
{
    QMap<QString, Image> rows;
    const auto idOf = [this](const Image &row) {
        return m_nodes.self() + u'/' + row.runtime + u'/' + row.name;
    };
    for (const Image &row :
         m_native.rows() + (m_dockerSync ? m_dockerSync->rows() : QList<Image>()))
        rows.insert(idOf(row), row);
    for (const Image &row : m_rkt ? m_rkt->images() : QList<Image>())
        rows.insert(idOf(row), row);
    for (const Image &transfer : m_transfers.failed() + m_transfers.active()) {
        const QString id = idOf(transfer);
        const bool isUsable = rows.contains(id) && rows[id].state == Image::State::Ready;
        Image &row = rows.contains(id) ? rows[id] : *rows.insert(id, transfer);
        // A failed update leaves the previous image usable.
        if (transfer.state != Image::State::Failed || !isUsable)
            row.state = transfer.state;
        row.message = transfer.message;
        row.doneBytes = transfer.doneBytes;
        row.totalBytes = transfer.totalBytes;
    }
    for (auto it = rows.begin(); it != rows.end(); ++it)
        it->id = it.key();
    m_rows.assignLocal(rows.values());
}

void ImageService::Private::startPull(const rpc::CallOf<api::kImagePull> &call)
{
    if (!m_nodes.runsHere(call.raw(), call->node))
        return;
    if (!m_unavailable.isEmpty())
        return call.reply(fail(code::unsupported, m_unavailable));
    const auto name =
        checkRuntimeName(call->runtime).and_then([&] { return normalizeName(call->name); });
    if (!name)
        return call.reply(fail(name.error()));
    if (auto raw = call.raw()->stream()) {
        auto *const stream = new control::ProgressStream(std::move(raw), &m_tasks);
        const QString runtime = call->runtime.isEmpty() ? kNativeRuntime : call->runtime;
        stream->run(pull({*name, {}, runtime}, stream));
    }
}

Task<api::ImageProgress>
ImageService::Private::pull(api::ImagePull request, control::ProgressStream *stream)
{
    const QString name = std::move(request.name);
    const QString runtime = std::move(request.runtime);
    connect(
        &m_transfers, &Transfers::progressed, stream, [name, runtime, stream](const Image &row) {
            if (row.name == name && row.runtime == runtime)
                stream->report(
                    api::ImageProgress{row.message, row.doneBytes, row.totalBytes, {}, {}});
        });
    QStringList warnings;
    if (runtime == kDockerRuntime) {
        auto shared = m_dockerPulls.run(name, pullWithDocker(name));
        QD_CO_TRY(co_await shared);
    } else if (const auto digest = co_await m_native.pullOnRequest(name); !digest) {
        co_return fail(digest.error());
    } else if (const auto runnable = m_store.checkRunnable(*digest, name); !runnable) {
        warnings.append(runnable.error().text());
    }
    const QString message =
        m_catalog.find(name) ? name + " is imported; no registry was contacted" : "Pulled " + name;
    co_return api::ImageProgress{message, 0, 0, {name}, warnings};
}

Task<> ImageService::Private::pullWithDocker(QString name)
{
    if (!m_dockerSync)
        co_return fail(code::unsupported, "This node has no Docker that the cluster manages");
    ignore(co_await m_catalog.refresh());
    if (const auto imported = m_catalog.find(name))
        co_return co_await m_dockerSync->load(*imported);
    const auto transfer =
        std::make_shared<Transfer>(m_transfers, kDockerRuntime, name, Image::State::Pulling);
    transfer->report("Contacting Docker");
    auto pull =
        m_docker->pull(name, [weak = std::weak_ptr(transfer)](const api::ImageProgress &line) {
            if (const auto target = weak.lock())
                target->report(line.message, line.doneBytes, line.totalBytes);
        });
    const auto pulled = co_await pull;
    co_return transfer->finish(pulled, "Cannot pull " + name);
}

void ImageService::Private::startImport(const rpc::CallOf<api::kImageImport> &call)
{
    if (!m_unavailable.isEmpty())
        return call.reply(fail(code::unsupported, m_unavailable));
    const auto request = m_importer.check(call.request());
    if (!request)
        return call.reply(fail(request.error()));
    if (auto raw = call.raw()->stream()) {
        auto *const stream = new control::ProgressStream(std::move(raw), &m_tasks);
        stream->run(m_importer.run(*request, stream));
    }
}

Task<> ImageService::Private::syncHere(api::ImageNames request)
{
    const QStringList names = std::move(request.names);
    QD_CO_TRY(co_await m_catalog.refresh());
    m_replicator.release(names);
    Result<void> runnable; // the importer shows an error as a warning about this node
    for (const QString &name : names) {
        const auto image = m_catalog.find(name);
        if (!image)
            continue;
        auto ready = co_await m_replicator.ensure(*image);
        if (ready && m_dockerSync)
            ready = co_await m_dockerSync->load(*image);
        QD_CO_TRY(ready);
        m_transfers.forgetFailure(kNativeRuntime, name);
        runnable = runnable.and_then([&] {
            return checkLayoutArchitecture(m_store.contentDirectory(image->manifest), *image);
        });
    }
    co_return runnable;
}

Result<QStringList> ImageService::Private::selectNodes(const QString &word) const
{
    if (word.isEmpty())
        return QStringList{m_nodes.self()} + control::peersOf(m_nodes);
    return m_nodes.find(word).map([](const QString &node) { return QStringList{node}; });
}

/// Gives the digest that the name had; empty if it was not imported.
Task<QString> ImageService::Private::removeFromCatalog(api::ImageRemove request)
{
    const api::ImageRemove wanted = std::move(request);
    const bool isPartial = !wanted.node.isEmpty() || !wanted.runtime.isEmpty();
    const auto refreshed = co_await m_catalog.refresh();
    if (!refreshed && !isPartial)
        co_return fail(refreshed.error());
    const auto imported = m_catalog.find(wanted.name);
    if (!imported)
        co_return QString();
    if (isPartial)
        co_return fail(
            code::conflict,
            "it is imported, so it can only be removed from all nodes and both runtimes");
    auto edit = m_catalog.edit([&wanted](CatalogRecord &catalog) {
        catalog.remove(wanted.name);
        catalog.replaced.removeIf([&](const auto &image) { return image.name == wanted.name; });
        return Result<void>();
    });
    QD_CO_TRY(co_await edit);
    co_return imported->digest;
}

/// Calls only the nodes that list the image.
Task<ImageListing> ImageService::Private::removeFromRkt(api::ImageRemove request)
{
    const api::ImageDelete deletion{request.name, kRktRuntime, {}};
    QD_CO_TRY_ASSIGN(nodes, selectNodes(request.node));
    const auto before = co_await m_rows.gather();
    ImageListing listing;
    for (const control::NodeFailure &failure : before->failures) {
        if (request.node.isEmpty() && failure.error.code != code::unsupported)
            listing.warnings.append(failure.nodeName + ": not checked: " + failure.error.text());
    }
    for (const Image &row : before->rows) {
        if (row.runtime != kRktRuntime || row.name != request.name || !nodes->contains(row.node))
            continue;
        auto call = row.node == m_nodes.self() ? deleteHere(deletion)
                                               : control::callPeer(
                                                     m_nodes, row.node, api::kImageDelete, deletion,
                                                     control::kPeerDeadlineMs);
        const auto deleted = co_await call;
        if (deleted)
            listing.items.append(row);
        else
            listing.warnings.append(row.nodeName + ": " + deleted.error().text());
    }
    if (!listing.items.isEmpty())
        co_return listing;
    if (listing.warnings.isEmpty())
        co_return fail(code::notFound, "No such image: " + request.name);
    co_return fail(
        code::conflict, "Cannot remove " + request.name + ": " + listing.warnings.join("; "));
}

Task<ImageListing> ImageService::Private::remove(api::ImageRemove request)
{
    if (request.runtime == kRktRuntime)
        co_return co_await removeFromRkt(request);
    const auto nodes =
        checkRuntimeName(request.runtime).and_then([&] { return selectNodes(request.node); });
    const auto name = isDigest(request.name) ? request.name : normalizeName(request.name);
    if (!nodes || !name)
        co_return fail(nodes ? name.error() : nodes.error());
    request.name = *name;
    const auto before = co_await m_rows.gather();
    const auto digest = co_await removeFromCatalog(request);
    if (!digest)
        co_return fail(digest.error().during("Cannot remove " + *name));
    const api::ImageDelete deletion{*name, request.runtime, *digest};
    auto all = control::callEach(
        m_nodes, *nodes, api::kImageDelete, deletion, control::kPeerDeadlineMs,
        [&] { return deleteHere(deletion); });
    QD_CO_TRY_ASSIGN(results, co_await all);
    ImageListing listing;
    for (const auto &[node, deleted] : *results) {
        const QString prefix = m_nodes.nameOf(node) + ": ";
        if (!deleted) {
            const bool isDeferred = !digest->isEmpty() && deleted.error().code != code::unsupported;
            listing.warnings.append(
                prefix + (isDeferred ? "it will remove its copy later: " : "not checked: ") +
                deleted.error().text());
            continue;
        }
        for (const QString &warning : deleted->warnings)
            listing.warnings.append(prefix + warning);
        for (const Image &row : before->rows) {
            const bool isSelected = request.runtime.isEmpty() ? row.runtime != kRktRuntime
                                                              : request.runtime == row.runtime;
            if (row.node == node && row.name == *name && isSelected &&
                !deleted->keptRuntimes.contains(row.runtime))
                listing.items.append(row);
        }
    }
    if (!listing.items.isEmpty() || !digest->isEmpty())
        co_return listing;
    if (listing.warnings.isEmpty())
        co_return fail(code::notFound, "No such image: " + *name);
    co_return fail(code::conflict, "Cannot remove " + *name + ": " + listing.warnings.join("; "));
}

Task<api::ImageDeleted> ImageService::Private::deleteHere(api::ImageDelete request)
{
    const api::ImageDelete wanted = std::move(request);
    api::ImageDeleted outcome;
    if (wanted.runtime == kRktRuntime) {
        if (!m_rkt)
            co_return fail(code::unsupported, "This node has no rkt");
        const auto removed = co_await m_rkt->removeImage(wanted.name);
        co_return removed.map([&outcome] { return outcome; });
    }
    const auto keep = [&outcome](const QString &runtime, const QString &why) {
        outcome.keptRuntimes.append(runtime);
        outcome.warnings.append(QStringLiteral("the %1 image stays: %2").arg(runtime, why));
    };
    if (!wanted.digest.isEmpty()) {
        QD_CO_TRY(co_await m_catalog.refresh());
    }
    if (wanted.runtime != kDockerRuntime) {
        const auto warning = co_await m_native.remove(wanted.name, wanted.digest);
        if (!warning)
            keep(kNativeRuntime, warning.error().text());
        else if (!warning->isEmpty())
            outcome.warnings.append(*warning);
    }
    if (wanted.runtime == kDockerRuntime && !(m_docker && m_docker->isRunning())) {
        outcome.keptRuntimes.append(kDockerRuntime);
        outcome.warnings.append("Docker is not running");
    } else if (wanted.runtime != kNativeRuntime && m_dockerSync) {
        if (const auto removed = co_await m_dockerSync->remove(wanted.name); !removed)
            keep(kDockerRuntime, removed.error().text());
    }
    co_return outcome;
}

Task<ImageListing> ImageService::Private::removeObsolete(QList<Image> rows)
{
    QList<ImportedImage> unused = m_catalog.images();
    for (const Image &row : std::as_const(rows)) {
        if (row.containers > 0)
            unused.removeIf([&row](const ImportedImage &each) { return each.name == row.name; });
    }
    ImageListing listing;
    QD_CO_TRY_ASSIGN(names, co_await m_obsolete(unused));
    for (const QString &name : *names) {
        const api::ImageRemove removal{name};
        QD_CO_TRY_ASSIGN(removed, co_await remove(removal));
        listing.items += removed->items;
        listing.warnings += removed->warnings;
    }
    co_return listing;
}

Task<ImageListing> ImageService::Private::prune(api::ImagePrune request)
{
    const bool isWhole = request.node.isEmpty();
    QD_CO_TRY_ASSIGN(nodes, selectNodes(std::exchange(request.node, {})));
    const auto before = co_await m_rows.gather();
    auto all = control::callEach(
        m_nodes, *nodes, api::kImageCollect, {}, control::kPeerDeadlineMs,
        [this] { return m_native.prune(); });
    QD_CO_TRY_ASSIGN(results, co_await all);
    ImageListing listing;
    for (const auto &[node, removed] : *results) {
        if (!removed) {
            listing.warnings.append(m_nodes.nameOf(node) + ": " + removed.error().text());
            continue;
        }
        for (const Image &row : before->rows) {
            if (row.node == node && row.runtime == kNativeRuntime &&
                removed->names.contains(row.name))
                listing.items.append(row);
        }
    }
    if (!isWhole || !m_obsolete)
        co_return listing;
    if (const auto dropped = co_await m_catalog.dropUndeployed(); !dropped)
        listing.warnings += dropped.error().during("Replaced images stay").text();
    const auto built = co_await removeObsolete(before->rows);
    listing.items += built ? built->items : QList<Image>();
    listing.warnings += built ? built->warnings : QStringList(built.error().text());
    co_return listing;
}

ImageService::ImageService(const control::FeatureContext &context, DockerImages *docker)
    : d(std::make_unique<Private>(context, docker))
{
}

ImageService::~ImageService() = default;

void ImageService::setDeployedDigests(DeployedDigests list)
{
    d->catalog().setDeployedDigests(std::move(list));
}

void ImageService::setObsoleteFilter(ObsoleteFilter filter)
{
    d->setObsoleteFilter(std::move(filter));
}

Task<UnpackedImage> ImageService::prepare(QString name, PullPolicy policy)
{
    return prepareWith(std::move(name), policy, {});
}

Task<UnpackedImage>
ImageService::prepareWith(QString name, PullPolicy policy, RegistryAuths auths, QString pin)
{
    return d->native().prepare(std::move(name), policy, std::move(auths), std::move(pin));
}

Task<api::PinReply> ImageService::resolve(api::PinRequest request)
{
    return d->native().resolve(std::move(request));
}

Result<UnpackedImage> ImageService::findUnpacked(const QString &digest)
{
    ImageStore &files = d->files();
    if (!files.roots().contains(digest))
        return fail(code::notFound, QStringLiteral("The image %1 is not on this node").arg(digest));
    QD_TRY_ASSIGN(config, files.configOf(digest));
    return UnpackedImage{digest, files.rootDirectory(digest), config->config};
}

void ImageService::proceedWithoutCatalog()
{
    if (DockerSync *sync = d->dockerSync())
        sync->proceedWithoutCatalog();
}

void ImageService::setUsage(std::function<QMap<QString, int>()> usage)
{
    d->native().setUsage(std::move(usage));
}

void ImageService::addRktImages(RktImages &rkt)
{
    d->addRktImages(rkt);
}

Task<bool> ImageService::pruneUnused()
{
    QD_CO_TRY_ASSIGN(removed, co_await d->native().prune());
    co_return !removed->names.isEmpty();
}

qint64 ImageService::unusedBytes(quint64 device) const
{
    return control::deviceOf(d->files().directory()) == device ? d->native().unusedBytes() : 0;
}

void ImageService::usageChanged()
{
    d->native().usageChanged();
}

} // namespace qd::images
