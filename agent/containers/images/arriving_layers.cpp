// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/arriving_layers.h"

#include "agent/containers/images/engine/reference.h"
#include "shared/os/remove_tree.h"

#include <QDir>

namespace qd::images {
namespace {

/// For one pull: as many as skopeo downloads at once.
constexpr int kMaxExtractions = 6;

/// Apart from fileWorkers(), which a few pulls would otherwise fill.
QThreadPool &extractionWorkers()
{
    constexpr int maxThreads = 4 * kMaxExtractions;
    static QThreadPool pool;
    pool.setMaxThreadCount(maxThreads);
    return pool;
}

} // namespace

ArrivingLayers::ArrivingLayers(const QString &layout, const QString &staging)
    : m_layout(QDir(layout).absolutePath())
    , m_staging(QDir(staging).absolutePath())
{
}

Task<> ArrivingLayers::watch()
{
    // Those of an earlier attempt wait for finish(), or each failing retry would extract them.
    const QStringList kept = QDir(m_layout + "/blobs/sha256").entryList(QDir::Files);
    for (;;) {
        co_await sleepFor(std::chrono::milliseconds(50));
        startNew(kept);
    }
}

void ArrivingLayers::startNew(const QStringList &exceptFiles)
{
    for (const QFileInfo &file : QDir(m_layout + "/blobs/sha256").entryInfoList(QDir::Files)) {
        const Blob blob{"sha256:" + file.fileName(), file.size()};
        if (m_isAbandoned || m_running == kMaxExtractions || m_seen.size() >= kMaxLayers)
            return;
        if (exceptFiles.contains(file.fileName()))
            continue;
        // Placeholders are empty. The manifest and the configuration are JSON.
        if (blob.size == 0 || m_seen.contains(blob.digest) || !isDigest(blob.digest) ||
            readOrEmpty(file.filePath(), 1) == "{")
            continue;
        m_seen.insert(blob.digest);
        ++m_running;
        // The staging directory takes with it whatever could not be deleted.
        extract(blob).spawn(&m_tasks, [this](const Result<void> &) {
            --m_running;
            m_ended.notify();
        });
    }
}

Task<> ArrivingLayers::extract(Blob blob)
{
    {
        // The image's size is not known yet, so the limit on its ratio is stricter here.
        const std::lock_guard lock(m_budget->mutex);
        m_budget->content.addStoredBytes(blob.size);
    }
    const LooseLayer empty{
        blobPath(m_layout, blob.digest), blob, m_staging + u'/' + digestHex(blob.digest)};
    const auto cancelled = std::make_shared<CancelFlag>(false);
    const auto cancel = qScopeGuard([cancelled] { *cancelled = true; });
    auto work = inWorker(extractionWorkers(), [empty, budget = m_budget, cancelled] {
        return extractLayer(empty, *budget, *cancelled);
    });
    const auto layer = co_await work;
    if (!layer)
        co_return co_await discardLooseLayer(&empty, layer.error().text());
    m_layers.insert(blob.digest, *layer);
    co_return {};
}

Task<LooseLayers> ArrivingLayers::finish(ImageParts parts)
{
    for (startNew(); m_running > 0; startNew())
        QD_CO_TRY(co_await m_ended.wait());
    LooseLayers matching;
    for (qsizetype i = 0; i < parts.layers.size(); ++i) {
        const auto layer = m_layers.find(parts.layers[i].digest);
        if (layer == m_layers.end() || layer->blob.size != parts.layers[i].size ||
            layer->diffId != parts.diffIds[i])
            continue;
        matching.insert(i, *layer);
        // If the image repeats the layer, it is checked, but has to be unpacked again.
        layer->directory.clear();
        layer->directories.clear();
    }
    for (const LooseLayer &unused : std::as_const(m_layers)) {
        if (!unused.directory.isEmpty())
            QD_CO_TRY(co_await eraseTree(unused.directory));
    }
    co_return matching;
}

Task<bool> ArrivingLayers::abandon()
{
    m_isAbandoned = true;
    while (m_running > 0)
        QD_CO_TRY(co_await m_ended.wait());
    const auto layers = std::exchange(m_layers, {});
    for (const LooseLayer &layer : layers)
        QD_CO_TRY(co_await discardLooseLayer(&layer, "the download needs its space"));
    co_return !std::exchange(m_seen, {}).isEmpty();
}

} // namespace qd::images
