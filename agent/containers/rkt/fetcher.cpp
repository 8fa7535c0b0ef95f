// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/fetcher.h"

#include "agent/containers/rkt/docker_import.h"
#include "agent/containers/rkt/download.h"
#include "agent/containers/rkt/keystore.h"
#include "shared/os/replace_file.h"

#include <QFileInfo>
#include <QUrl>

namespace qd::appc {
namespace {

tl::unexpected<Error> unsupportedReference(const QString &reference)
{
    return invalid("rkt only supports http, https, docker or file URLs (" + reference + ")");
}

/// The copy cannot change between its verification and its use.
Result<void>
copyPrivately(const QString &what, const QString &path, const QString &copy, qint64 maxBytes)
{
    QFile file(QFileInfo(path).absoluteFilePath());
    if (file.size() > maxBytes)
        return fail(sizeLimitError(maxBytes).during(path));
    const bool isSpecial = file.exists() && !QFileInfo(path).isFile();
    if (isSpecial || !file.open(QIODevice::ReadOnly))
        return fail(
            code::io, QStringLiteral("error opening %1 file: open %2: %3")
                          .arg(
                              what, file.fileName(),
                              isSpecial ? "not a regular file" : file.errorString().toLower()));
    return copyFile(file.fileName(), copy, 0600);
}

} // namespace

Fetcher::Fetcher(Settings settings, StorePolicy policy)
    : m_settings(std::move(settings))
    , m_policy(policy)
    , m_store(m_settings.dataDirectory)
{
}

Result<ImageTree> Fetcher::fetch(const QString &reference, const QString &signature) const
{
    if (!signature.isEmpty() && (m_settings.skipsSignature || reference.startsWith(u"sha512-")))
        return invalid("--signature cannot be used with an image ID or without verification");
    QD_TRY_ASSIGN(top, fetchOne(reference, signature));
    auto tree =
        resolveTree(*top, [this](const Dependency &wanted) { return fetchName(wanted, {}); });
    for (const TreeNode &node : tree.value_or(ImageTree())) {
        QStringList warnings;
        ignore(parseImageManifest(node.image.record.manifest.toUtf8(), &warnings));
        printWarnings(warnings);
    }
    return tree;
}

Result<StoredImage> Fetcher::findStored(const QString &id) const
{
    return findById(m_store.list(), id).and_then([this](const auto &image) {
        return accepted(image);
    });
}

Result<StoredImage> Fetcher::fetchOne(const QString &reference, const QString &signature) const
{
    if (matchesWhole(reference, "sha512-[0-9a-f]*"))
        return findStored(reference);
    if (reference.startsWith(u"file://"))
        return fetchFile(QUrl(reference).toLocalFile(), signature);
    if (matchesWhole(reference, "(https?|docker)://.+"))
        return fetchUrl(reference, signature);
    if (reference.contains(u"://"))
        return unsupportedReference(reference);
    if (QFileInfo(reference).isFile() || matchesWhole(reference, R"(.*\.aci|[./].*)"))
        return fetchFile(reference, signature);
    return parseImageName(reference).and_then(
        [&](const auto &name) { return fetchName(name, signature); });
}

Result<StoredImage> Fetcher::fetchFile(const QString &path, const QString &signature) const
{
    QD_TRY_ASSIGN(scratch, makeScratch(m_store.scratch()));
    const Candidate candidate{*scratch};
    QD_TRY(copyPrivately("ACI", path, candidate.archive(), images::kMaxArchiveBytes));
    QD_TRY(getSignature(candidate, signature.isEmpty() ? path + ".asc" : signature, {}));
    return import(candidate);
}

Result<StoredImage> Fetcher::fetchUrl(const QString &url, const QString &signature) const
{
    const bool isDocker = url.startsWith(u"docker://");
    if (isDocker && !m_settings.skipsSignature)
        return fail(
            code::denied, "signature verification for docker images is not supported (try "
                          "--insecure-skip-verify)");
    const auto origin =
        isDocker ? images::normalizeName(url.section("://", 1)).map([](const QString &name) {
            return "docker://" + name;
        })
                 : QUrl(url).toDisplayString();
    QD_TRY(origin);
    for (const StoredImage &image : usableImages()) {
        if (image.record.urls.contains(*origin) && signature.isEmpty()) {
            printNote("rkt: found image in local store, skipping fetching from " + *origin);
            return image;
        }
    }
    if (m_policy == StorePolicy::StoreOnly)
        return fail(code::notFound, "the local store has no usable image from " + *origin);
    printNote("rkt: fetching image from " + *origin);
    if (isDocker)
        return fetchDocker(*origin);
    QD_TRY_ASSIGN(scratch, makeScratch(m_store.scratch()));
    const Candidate candidate{*scratch, *origin};
    QUrl signatureUrl(url);
    signatureUrl.setPath(signatureUrl.path() + ".asc");
    QD_TRY(getSignature(candidate, signature, signatureUrl.toString()));
    QD_TRY(downloadFile(m_settings, url, candidate.archive(), images::kMaxArchiveBytes));
    return import(candidate);
}

Result<StoredImage> Fetcher::fetchDocker(const QString &url) const
{
    QD_TRY_ASSIGN(image, loadDockerImage(m_settings, url, {}, m_store.scratch()));
    const Candidate candidate{image->scratch, url, image->reference.tag == u"latest"};
    QD_TRY(writeImage(
        image->layers, manifestJson(api::toMap(convertManifest(*image))), candidate.archive(),
        ImageFormat::Tar));
    return import(candidate);
}

Result<StoredImage> Fetcher::fetchName(const Dependency &wanted, const QString &signature) const
{
    const QString name = versionedName(wanted.imageName, wanted.labels);
    auto stored = findByName(signature.isEmpty() ? usableImages() : QList<StoredImage>(), wanted);
    if (stored) {
        printNote("rkt: using image from local store for image name " + name);
        return stored;
    }
    if (const auto other = findByName(m_store.list(), wanted); other && !accepted(*other))
        printWarnings({accepted(*other).error().text()});
    if (m_policy == StorePolicy::StoreOnly)
        return stored;
    if (!wanted.imageName.section(u'/', 0, 0).contains(u'.')) // it has no domain
        return unsupportedReference(name);
    printNote("rkt: searching for app image " + name);
    QD_TRY_ASSIGN(scratch, makeScratch(m_store.scratch()));
    Candidate candidate{
        *scratch, {}, valueOf(wanted.labels, "version", "latest") == u"latest", wanted};
    const auto urls = downloadByName(wanted, candidate.archive());
    if (!urls)
        return fail(urls.error().during("discovery failed for " + quoted(name)));
    candidate.url = urls->image;
    printNote("rkt: fetching image from " + candidate.url);
    QD_TRY(getSignature(candidate, signature, urls->signature));
    if (m_settings.trustsKeysFromHttps && !m_settings.skipsSignature) {
        if (const auto trusted = trustDiscoveredKeys(wanted); !trusted)
            printWarnings({"cannot discover keys: " + trusted.error().text()});
    }
    return import(candidate);
}

/// Simple discovery, then meta discovery.
Result<ImageUrls> Fetcher::downloadByName(const Dependency &wanted, const QString &path) const
{
    const auto simple = expandTemplate("https://{name}-{version}-{os}-{arch}.{ext}", wanted);
    // With a bare domain, that template would name another host.
    if (simple && wanted.imageName.contains(u'/') &&
        downloadFile(m_settings, simple->image, path, images::kMaxArchiveBytes))
        return *simple;
    QD_TRY_ASSIGN(found, discover(m_settings, wanted, false));
    Result<void> downloaded;
    for (const ImageUrls &urls : found->images) {
        downloaded = downloadFile(m_settings, urls.image, path, images::kMaxArchiveBytes);
        if (downloaded)
            return urls;
    }
    return fail(downloaded.error());
}

Result<void> Fetcher::trustDiscoveredKeys(const Dependency &wanted) const
{
    Settings strict = m_settings;
    strict.allowsHttp = strict.skipsTls = false;
    QD_TRY_ASSIGN(found, discover(strict, wanted, true));
    for (const QString &url : found->keys) {
        const auto keys = downloadSecurely(strict, url, kMaxOpenPgpBytes).and_then(parsePublicKeys);
        QD_TRY(keys);
        for (const PublicKey &key : *keys) {
            if (isTrustedFor(strict, key.fingerprint, wanted.imageName)) {
                printNote("Key \"" + url + "\" already in the keystore");
                continue;
            }
            printNote(
                "Trusting \"" + url + "\" for prefix \"" + wanted.imageName +
                "\" without fingerprint review.");
            QD_TRY(trustKey(strict, key, wanted.imageName));
        }
    }
    return {};
}

Result<void>
Fetcher::getSignature(const Candidate &candidate, const QString &file, const QString &url) const
{
    if (m_settings.skipsSignature)
        return {};
    if (!file.isEmpty())
        return copyPrivately("signature", file, candidate.signature(), kMaxOpenPgpBytes);
    printNote("Downloading signature from " + QUrl(url).toDisplayString());
    return downloadFile(m_settings, url, candidate.signature(), kMaxOpenPgpBytes)
        .map_error([](const Error &error) {
            return error.during("error downloading the signature file");
        });
}

/// The signature is checked first, so that no archive from an unknown signer is parsed.
Result<StoredImage> Fetcher::import(const Candidate &candidate) const
{
    const auto signer = m_settings.skipsSignature ? Signer()
                                                  : verifySignature(
                                                        m_settings, candidate.archive(),
                                                        candidate.signature(), *candidate.scratch);
    QD_TRY(signer);
    const QString plain = *candidate.scratch + "/plain.aci";
    const auto id = decompressAci(candidate.archive(), plain);
    const auto aci = id.and_then([&plain](const QString &) { return readAci(plain); });
    if (!aci)
        return fail(aci.error().during("invalid ACI"));
    const StoredImage image{
        {.id = *id,
         .manifest = QString(decodeText(aci->manifestText, LineEnds::Keep).value_or("")),
         .latest = candidate.isLatest,
         .sizeBytes = QFileInfo(plain).size(),
         .fetchedBytes = QFileInfo(candidate.archive()).size(),
         .signer = signer->userId,
         .fingerprint = signer->fingerprint,
         .signingKey = signer->signingKey,
         .signatureExpires = signer->expires,
         .urls = candidate.url.isEmpty() ? QStringList() : QStringList{candidate.url}},
        aci->manifest};
    if (candidate.wanted && candidate.wanted->imageName != image.manifest.name &&
        !m_settings.skipsName)
        return fail(
            code::denied,
            "error when reading the app name: " + quoted(candidate.wanted->imageName) +
                " expected but " + quoted(image.manifest.name) + " found");
    if (candidate.wanted)
        QD_TRY(image.satisfies(*candidate.wanted));
    QD_TRY(accepted(image));
    if (!m_settings.skipsSignature)
        printNote("rkt: signature verified:\n  " + signer->userId);
    return m_store.add(plain, image);
}

Result<StoredImage> Fetcher::accepted(const StoredImage &image) const
{
    const QString &fingerprint = image.record.fingerprint;
    if (m_settings.skipsSignature)
        return image;
    if (isTrustedFor(m_settings, fingerprint, image.manifest.name)) {
        const Signer signer{
            {}, fingerprint, image.record.signingKey, image.record.signatureExpires};
        if (const auto valid = checkSigner(m_settings, signer); !valid)
            return fail(valid.error().during("image " + image.name()));
        return image;
    }
    if (fingerprint.isEmpty())
        return fail(
            code::denied, "the stored image " + image.name() +
                              " has no verified signature (try --insecure-skip-verify)");
    return fail(
        code::denied, "openpgp: signature made by unknown entity: the key " + fingerprint +
                          " is not trusted for " + quoted(image.manifest.name));
}

QList<StoredImage> Fetcher::usableImages() const
{
    QList<StoredImage> images =
        m_policy == StorePolicy::NoStore ? QList<StoredImage>() : m_store.list();
    images.removeIf([this](const StoredImage &image) { return !accepted(image); });
    return images;
}

} // namespace qd::appc
