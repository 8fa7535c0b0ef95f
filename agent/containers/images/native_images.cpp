// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/native_images.h"

#include "agent/containers/images/engine/eviction.h"
#include "shared/base/log.h"

namespace qd::images {
namespace {

constexpr int kReservationMs = 60'000;
constexpr std::chrono::minutes kEvictionInterval(10);

Image nativeRow(const QString &name, const QString &digest, qint64 size, qint64 createdSeconds)
{
    Image row;
    row.name = name;
    row.runtime = kNativeRuntime;
    row.digest = digest;
    row.sizeBytes = size;
    if (createdSeconds > 0)
        row.created = QDateTime::fromSecsSinceEpoch(createdSeconds).toUTC();
    return row;
}

} // namespace

NativeLibrary::NativeLibrary(
    const control::FeatureContext &context, ImageStore &store, Catalog &catalog,
    Replicator &replicator, Transfers &transfers)
    : m_clock(context.clock)
    , m_events(context.events)
    , m_unavailable(context.workloads.unavailable)
    , m_store(store)
    , m_catalog(catalog)
    , m_replicator(replicator)
    , m_transfers(transfers)
    , m_puller(store, context.store)
    , m_sweepTimer([this] {
        if (!m_sweep.isRunning())
            m_sweep = sweep().spawn(&m_tasks, ignore);
    })
{
    m_evictionTimer.setInterval(kEvictionInterval);
    connect(
        &m_evictionTimer, &QTimer::timeout, &m_tasks, [this] { evict().spawn(&m_tasks, ignore); });
    connect(&m_store, &ImageStore::unpinned, &m_tasks, [this] { scheduleSweep(); });
    connect(&m_catalog, &Catalog::changed, &m_tasks, [this] {
        noteOrigins();
        scheduleSweep();
        evict().spawn(&m_tasks, ignore);
    });
}

Task<UnpackedImage>
NativeLibrary::prepare(QString name, PullPolicy policy, RegistryAuths auths, QString pin)
{
    auto obtaining =
        pin.isEmpty() ? obtain(name, policy, auths) : obtainPinned(name, pin, policy, auths);
    QD_CO_TRY_ASSIGN(digest, co_await obtaining);
    // As with Docker, it may still run: a cross-compiled image often has its builder's label.
    if (const auto runnable = m_store.checkRunnable(*digest, name); !runnable)
        qCWarning(lcNode).noquote() << "images:" << runnable.error().text();
    QD_CO_TRY_ASSIGN(config, m_store.configOf(*digest));
    m_reservations.append({*digest, m_clock.monotonicMs() + kReservationMs});
    QTimer::singleShot(kReservationMs + 1'000, Qt::PreciseTimer, &m_tasks, [this] {
        m_reservations.removeIf(
            [this](const Reservation &each) { return each.untilMs <= m_clock.monotonicMs(); });
        scheduleSweep();
    });
    touch(*digest);
    noteOrigins();
    co_return UnpackedImage{*digest, m_store.rootDirectory(*digest), config->config};
}

Task<QString> NativeLibrary::obtain(QString name, PullPolicy policy, RegistryAuths auths)
{
    if (!m_unavailable.isEmpty())
        co_return fail(code::unsupported, m_unavailable);
    QD_CO_TRY_ASSIGN(reference, parseReference(std::exchange(name, {})));
    name = reference->shortName();
    if (const auto loaded = co_await m_catalog.loaded(); !loaded)
        co_return fail(loaded.error().during("Cannot look up " + name));
    // Before asking a registry, make sure that the name has not just been imported.
    if (!m_catalog.find(name) && (policy == PullPolicy::Always || !findPulled(name)))
        ignore(co_await m_catalog.refresh());
    if (const auto imported = m_catalog.find(name))
        co_return co_await unpackImported(*imported);
    if (const auto pulled = findPulled(name); pulled && policy != PullPolicy::Always)
        co_return pulled->digest;
    if (policy == PullPolicy::Never)
        co_return fail(
            code::notFound,
            QStringLiteral("The image %1 is not on this node; pull or import it first").arg(name));
    // Only callers with the same credentials share a pull.
    QString key = name;
    for (const auto &auth : std::as_const(auths))
        key += u' ' + auth.first + u' ' + auth.second;
    auto shared = m_pulls.run(key, pull(*reference, std::move(auths)));
    co_return co_await shared;
}

Task<QString> NativeLibrary::unpackImported(ImportedImage image)
{
    if (m_store.roots().contains(image.digest))
        co_return image.digest;
    const ImageStore::Pin root = m_store.pin(image.digest);
    const ImageStore::Pin content = m_store.pin(image.manifest);
    QD_CO_TRY(co_await m_replicator.ensure(image));
    Transfer transfer(m_transfers, kNativeRuntime, image.name, Image::State::Importing);
    transfer.report("Unpacking");
    const VerifiedImage source{
        m_store.contentDirectory(image.manifest),
        image.manifest,
        image.digest,
        image.sizeBytes,
        image.sizeBytes,
        image.createdSeconds};
    const auto unpacked = co_await m_store.unpack(source, content);
    co_return transfer.finish(unpacked, "Cannot unpack " + image.name).map([&image] {
        return image.digest;
    });
}

Task<QString> NativeLibrary::pull(Reference reference, RegistryAuths auths)
{
    const QString name = reference.shortName();
    Transfer transfer(m_transfers, kNativeRuntime, name, Image::State::Pulling);
    Puller::Request request{std::move(reference), std::move(auths), findPulled(name), &transfer};
    auto image = co_await m_puller.pull(&request);
    if (image) {
        noteOrigins();
        QList<PulledImage> &pulled = m_store.record().pulled;
        const PulledImage earlier = findPulled(name).value_or(PulledImage());
        image->replaces = earlier.replaces; // for the next deployment; see replacementOf()
        pulled.removeIf([&name](const PulledImage &each) { return each.name == name; });
        image->usedSeconds = nowSeconds();
        pulled.append(*image);
        if (usedDigests().contains(earlier.digest))
            keepUnderDigest(earlier);
        if (!m_evictionTimer.isActive())
            m_evictionTimer.start();
        // The image is usable even if this fails, and the next eviction pass tries again.
        const auto saved = co_await m_store.saveRecord();
        m_isRecordDirty = m_isRecordDirty || !saved;
    }
    co_return transfer.finish(image, "Cannot pull " + name).map(&PulledImage::digest);
}

void NativeLibrary::setUsage(std::function<QMap<QString, int>()> usage)
{
    m_usage = std::move(usage);
}

void NativeLibrary::usageChanged()
{
    const QMap<QString, int> now = usage();
    const QMap<QString, int> before = std::exchange(m_lastUsage, now);
    for (const QString &digest : before.keys() + now.keys())
        touch(digest);
    QMap<QString, int> started;
    for (auto it = now.cbegin(); it != now.cend(); ++it)
        started.insert(it.key(), it.value() - before.value(it.key()));
    QList<Reservation> open;
    for (const Reservation &reservation : std::as_const(m_reservations)) {
        if (started[reservation.digest]-- <= 0)
            open.append(reservation);
    }
    m_reservations = open;
    scheduleSweep();
    Q_EMIT changed();
}

QMap<QString, int> NativeLibrary::usage() const
{
    QMap<QString, int> counts = m_usage ? m_usage() : QMap<QString, int>();
    counts.removeIf([](QMap<QString, int>::iterator it) { return it.value() <= 0; });
    return counts;
}

QSet<QString> NativeLibrary::usedDigests() const
{
    const QStringList used = usage().keys();
    QSet<QString> digests(used.begin(), used.end());
    for (const Reservation &reservation : m_reservations)
        digests.insert(reservation.digest);
    return digests;
}

QSet<QString> NativeLibrary::namedDigests() const
{
    QSet<QString> digests;
    for (const ImportedImage &image : m_catalog.images())
        digests << image.digest << image.manifest;
    for (const PulledImage &image : std::as_const(m_store.record().pulled)) {
        if (!m_catalog.find(image.name))
            digests << image.digest;
    }
    return digests;
}

std::optional<PulledImage> NativeLibrary::findPulled(const QString &name) const
{
    for (const PulledImage &image : std::as_const(m_store.record().pulled)) {
        if (image.name == name && m_store.roots().contains(image.digest))
            return image;
    }
    return std::nullopt;
}

QList<PulledImage> NativeLibrary::unusedPulled() const
{
    const QSet<QString> used = usedDigests();
    QList<PulledImage> images = m_store.record().pulled;
    images.removeIf([&](const PulledImage &image) {
        return used.contains(image.digest) || m_pulls.isRunning(image.name);
    });
    return images;
}

qint64 NativeLibrary::nowSeconds() const
{
    return m_clock.wallUs() / 1'000'000;
}

void NativeLibrary::touch(const QString &digest)
{
    for (PulledImage &image : m_store.record().pulled) {
        if (image.digest == digest) {
            image.usedSeconds = nowSeconds();
            m_isRecordDirty = true;
        }
    }
}

Task<> NativeLibrary::forget(QStringList names)
{
    const QStringList removed = std::move(names);
    const auto isRemoved = [&removed](const PulledImage &image) {
        return removed.contains(image.name);
    };
    m_isRecordDirty = m_store.record().pulled.removeIf(isRemoved) > 0 || m_isRecordDirty;
    Q_EMIT changed();
    scheduleSweep();
    if (!std::exchange(m_isRecordDirty, false))
        co_return {};
    // This can fail on a full disk, which must not prevent a removal. A name whose files are gone
    // is dropped at the next start.
    const auto saved = co_await m_store.saveRecord();
    m_isRecordDirty = m_isRecordDirty || !saved;
    co_return {};
}

Task<QString> NativeLibrary::remove(QString name, QString importedDigest)
{
    const auto pulled = findPulled(name);
    const QString digest = pulled           ? pulled->digest
                           : isDigest(name) ? name
                                            : std::move(importedDigest);
    const int containers = usage().value(digest);
    const QString inUse = containers == 1
                              ? QStringLiteral("a native container uses it")
                              : QStringLiteral("%1 native containers use it").arg(containers);
    if (containers > 0 && (pulled || isDigest(name)))
        co_return fail(code::conflict, inUse);
    m_transfers.forgetFailure(kNativeRuntime, name);
    m_puller.discardPartial(name);
    const QStringList names{name};
    ignore(co_await forget(names));
    const bool filesStay = containers > 0 && !namedDigests().contains(digest);
    co_return filesStay ? QStringLiteral("the files of %1 stay while %2").arg(name, inUse)
                        : QString();
}

Task<api::ImageNames> NativeLibrary::prune()
{
    api::ImageNames removed;
    m_puller.discardPartial();
    for (const PulledImage &image : unusedPulled())
        removed.names.append(image.name);
    for (const Image &row : m_transfers.failed()) {
        if (row.runtime == kNativeRuntime && !m_catalog.find(row.name))
            m_transfers.forgetFailure(row.runtime, row.name);
    }
    ignore(co_await forget(removed.names));
    co_return removed;
}

qint64 NativeLibrary::unusedBytes() const
{
    qint64 bytes = 0;
    for (const PulledImage &image : unusedPulled())
        bytes += std::clamp<qint64>(image.sizeBytes, 1, kMaxUnpackedBytes);
    return bytes;
}

Task<> NativeLibrary::evict()
{
    if (m_store.record().pulled.isEmpty() && !m_isRecordDirty) {
        m_evictionTimer.stop();
        co_return {};
    }
    m_evictionTimer.start();
    for (const QString &digest : usedDigests())
        touch(digest);
    QStringList names =
        selectEvictions(unusedPulled(), nowSeconds(), control::diskSpace(m_store.directory()));
    for (const QString &name : std::as_const(names)) {
        ClusterEvent event;
        event.kind = QStringLiteral("image.collected");
        event.subject = name;
        event.message = QStringLiteral("Removed the unused image %1").arg(name);
        m_events.record(event);
    }
    const QList<PulledImage> pulled = m_store.record().pulled;
    for (const PulledImage &image : pulled) {
        if (!m_catalog.find(image.name))
            continue;
        names.append(image.name); // replaced by an import
        if (usedDigests().contains(image.digest))
            keepUnderDigest(image);
    }
    co_return co_await forget(names);
}

void NativeLibrary::scheduleSweep()
{
    if (!m_store.roots().isEmpty() || !m_store.contents().isEmpty() || !m_store.layers().isEmpty())
        m_sweepTimer.start(0);
}

Task<> NativeLibrary::sweep()
{
    const auto garbage = [this] {
        QSet<QString> needed = namedDigests() | usedDigests();
        for (const ImportedImage &image : m_catalog.keptImages())
            needed << image.digest << image.manifest;
        return m_store.unreferenced(needed);
    };
    while (!garbage().isEmpty()) {
        const auto confirmed = co_await m_catalog.confirm();
        if (confirmed) {
            m_store.remove(garbage());
            m_store.remove(garbage()); // the layers of the removed roots
            break;
        }
        co_await sleepFor(std::chrono::seconds(2));
    }
    co_return {};
}

QList<Image> NativeLibrary::rows() const
{
    QList<Image> rows;
    for (const ImportedImage &image : m_catalog.images()) {
        Image row = nativeRow(image.name, image.digest, image.sizeBytes, image.createdSeconds);
        row.imported = true;
        if (!m_store.contents().contains(image.manifest)) {
            row.state = Image::State::Importing;
            row.message = QStringLiteral("Waiting for a copy");
        }
        rows.append(row);
    }
    for (const PulledImage &image : std::as_const(m_store.record().pulled)) {
        if (!m_catalog.find(image.name) && m_store.roots().contains(image.digest))
            rows.append(nativeRow(image.name, image.digest, image.sizeBytes, image.createdSeconds));
    }
    const QMap<QString, int> containers = usage();
    const QSet<QString> named = namedDigests();
    for (auto it = containers.cbegin(); it != containers.cend(); ++it) {
        if (named.contains(it.key()) || !m_store.roots().contains(it.key()))
            continue;
        rows.append(nativeRow(it.key(), it.key(), 0, 0));
        rows.last().message = QStringLiteral("Replaced or removed; kept while containers use it");
    }
    for (Image &row : rows)
        row.containers = containers.value(row.digest);
    return rows;
}

} // namespace qd::images
