// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/images/image_store.h"

#include "agent/images/engine/limits.h"
#include "agent/images/engine/reference.h"
#include "agent/images/tool.h"
#include "shared/base/log.h"
#include "shared/base/random.h"

#include <QDir>
#include <QFileInfo>

namespace qd::images {
namespace {

QStringList namesIn(const QString &directory)
{
    return QDir(directory).entryList(QDir::AllEntries | QDir::NoDotAndDotDot);
}

QSet<QString> digestsIn(const QString &directory)
{
    QSet<QString> digests;
    for (const QString &name : namesIn(directory)) {
        if (isDigest("sha256:" + name))
            digests.insert("sha256:" + name);
    }
    return digests;
}

QString randomName()
{
    return QString::fromLatin1(SystemRandom::bytes(8).toHex());
}

} // namespace

ImageStore::ImageStore(QString directory)
    : m_directory(std::move(directory))
{
}

Result<void> ImageStore::load()
{
    m_roots = digestsIn(m_directory + "/roots");
    m_contents = digestsIn(m_directory + "/content");
    for (const QString &name : namesIn(m_directory + "/staging"))
        discard(m_directory + "/staging/" + name);
    const QString path = m_directory + "/node.json";
    if (!QFileInfo::exists(path))
        return {};
    const auto record = readRange(path, 0, kMaxDocumentBytes + 1).and_then(decodeNodeRecord);
    if (!record)
        return fail(record.error().during("Cannot read " + path));
    m_record = *record;
    m_record.pulled.removeIf(
        [this](const PulledImage &image) { return !m_roots.contains(image.digest); });
    return {};
}

Result<ImageStore::Staging> ImageStore::stage()
{
    const QString name = "/staging/" + randomName();
    for (const QString &each : QStringList{"", "/roots", "/content", "/staging", name}) {
        if (const auto made = makeDirectory(m_directory + each); !made)
            return fail(made.error());
    }
    // Unpacked images contain setuid programs and device nodes.
    if (!QFile::setPermissions(m_directory, QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner))
        return fail(fileError("restrict access to", m_directory));
    return Staging(new QString(m_directory + name), [this](const QString *path) {
        discard(*path);
        delete path;
    });
}

ImageStore::Pin ImageStore::pin(const QString &digest)
{
    ++m_pins[digest];
    return Pin(this, [this, digest](const void *) {
        if (--m_pins[digest] > 0)
            return;
        m_pins.remove(digest);
        Q_EMIT unpinned();
    });
}

QString ImageStore::rootDirectory(const QString &digest) const
{
    return m_directory + "/roots/" + digestHex(digest) + "/rootfs";
}

QString ImageStore::contentDirectory(const QString &manifest) const
{
    return m_directory + "/content/" + digestHex(manifest);
}

Result<QJsonObject> ImageStore::configOf(const QString &digest)
{
    if (m_configs.contains(digest))
        return m_configs.value(digest);
    const QString path = m_directory + "/roots/" + digestHex(digest) + "/config.json";
    const auto parsed = readRange(path, 0, kMaxDocumentBytes).and_then(parseConfiguration);
    if (!parsed)
        return fail(parsed.error());
    return *m_configs.insert(digest, parsed->config);
}

Task<> ImageStore::unpack(VerifiedImage image, Pin source)
{
    const QString digest = image.digest;
    auto shared = m_unpacks.run(digest, unpackOnce(std::move(image), std::move(source)));
    co_return co_await shared;
}

Task<> ImageStore::unpackOnce(VerifiedImage image, Pin source)
{
    const Pin held = std::move(source);
    if (m_roots.contains(image.digest))
        co_return {};
    const auto staging = stage();
    if (!staging)
        co_return fail(staging.error());
    const QString root = **staging + "/root";
    const auto ready =
        checkFreeSpace(m_directory, image.diskBytes).and_then([&] { return makeDirectory(root); });
    if (!ready)
        co_return ready;
    ToolCall call{
        "umoci",
        {"raw", "unpack", "--image", QStringLiteral(".:") + kLayoutTag, root + "/rootfs"},
        image.layout};
    call.check = [this] { return checkFreeSpace(m_directory, 0); };
    if (const auto unpacked = co_await runTool(call); !unpacked)
        co_return fail(unpacked.error());
    auto copy = onWorker<void>([image, root](const CancelFlag &) {
        return readRange(blobPath(image.layout, image.digest), 0, kMaxDocumentBytes)
            .and_then([&](const QByteArray &bytes) {
                return appendToFile(root + "/config.json", bytes);
            });
    });
    if (const auto copied = co_await copy; !copied)
        co_return copied;
    const QString target = m_directory + "/roots/" + digestHex(image.digest);
    const ToolCall sync{"sync", {"--file-system", root}};
    if (const auto synced = co_await runTool(sync); !synced)
        co_return fail(synced.error());
    if (const auto moved = renamePath(root, target); !moved)
        co_return moved;
    m_roots.insert(image.digest);
    Q_EMIT changed();
    co_return co_await syncDirectory(m_directory + "/roots");
}

Task<> ImageStore::addContent(QString layout, QString manifest)
{
    const QString blobs = layout + "/blobs/sha256";
    auto sync = onWorker<void>([layout, blobs](const CancelFlag &) {
        QStringList paths{
            layout + "/oci-layout", layout + "/index.json", blobs, layout + "/blobs", layout};
        for (const QString &name : namesIn(blobs))
            paths.prepend(blobs + u'/' + name);
        Result<void> synced;
        for (const QString &path : std::as_const(paths))
            synced = synced.and_then([&path] { return syncPath(path); });
        return synced;
    });
    if (const auto synced = co_await sync; !synced)
        co_return synced;
    if (!m_contents.contains(manifest)) {
        if (const auto moved = renamePath(layout, contentDirectory(manifest)); !moved)
            co_return moved;
        m_contents.insert(manifest);
        Q_EMIT changed();
    }
    co_return co_await syncDirectory(m_directory + "/content");
}

Task<> ImageStore::syncDirectory(const QString &path)
{
    return onWorker<void>([path](const CancelFlag &) { return syncPath(path); });
}

QSet<QString> ImageStore::unreferenced(const QSet<QString> &digests) const
{
    QSet<QString> found = (m_roots | m_contents) - digests;
    found.removeIf([this](const QString &digest) { return m_pins.contains(digest); });
    return found;
}

void ImageStore::remove(const QSet<QString> &digests)
{
    for (const QString &digest : digests) {
        const QString path = m_roots.contains(digest) ? m_directory + "/roots/" + digestHex(digest)
                                                      : contentDirectory(digest);
        const QString trash = m_directory + "/staging/" + randomName();
        if (const auto moved = renamePath(path, trash); !moved && QFileInfo::exists(path)) {
            qCWarning(lcNode).noquote() << "images:" << moved.error().text();
            continue;
        }
        m_roots.remove(digest);
        m_contents.remove(digest);
        m_configs.remove(digest);
        discard(trash);
    }
    Q_EMIT changed();
}

Task<> ImageStore::saveRecord()
{
    return onWorker<void>([file = m_recordFile, generation = ++m_recordGeneration,
                           path = m_directory + "/node.json",
                           bytes = encodeRecord(m_record)](const CancelFlag &) {
        const std::lock_guard lock(file->mutex);
        if (generation < file->generation)
            return Result<void>();
        return replaceFile(path, bytes).map([&] { file->generation = generation; });
    });
}

void ImageStore::discard(const QString &path)
{
    m_discarded.append(path);
    if (!m_deletion.isRunning())
        m_deletion = deleteDiscarded().spawn(&m_tasks, kIgnoreResult);
}

Task<> ImageStore::deleteDiscarded()
{
    using namespace std::chrono_literals;
    constexpr int maxAttempts = 5;
    co_await sleepFor(0ms);
    while (!m_discarded.isEmpty()) {
        const ToolCall call{
            "rm", QStringList{"-rf", "--one-file-system", "--"} + std::exchange(m_discarded, {})};
        auto removed = co_await runTool(call);
        // A program that has just been killed may still have created a file.
        for (int attempt = 1; !removed && attempt < maxAttempts; ++attempt) {
            co_await sleepFor(500ms);
            removed = co_await runTool(call);
        }
        if (!removed)
            qCWarning(lcNode).noquote() << "images:" << removed.error().text();
    }
    co_return {};
}

} // namespace qd::images
