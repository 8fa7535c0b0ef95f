// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/skopeo.h"

#include "agent/containers/images/catalog.h"
#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/platform.h"
#include "agent/store/client/operations.h"
#include "shared/base/retry_after.h"
#include "shared/base/string_utils.h"
#include "shared/os/text_file.h"

#include <QRegularExpression>

namespace qd::images {
namespace {

const QString kCredentialsKey = QStringLiteral("/_qd/_secrets/registries");

Error missingPlatformError()
{
    return {code::notFound, "there is no image for linux/" + nodeArchitecture(), {}, nullptr};
}

/// The file that `skopeo login` writes.
Result<QJsonObject> readAuthFile(const QProcessEnvironment &environment)
{
    const QString runtime = environment.value("XDG_RUNTIME_DIR");
    const QString path = environment.value(
        "REGISTRY_AUTH_FILE",
        runtime.isEmpty() ? "/run/containers/0/auth.json" : runtime + "/containers/auth.json");
    if (!QFileInfo::exists(path))
        return QJsonObject();
    return readTextFile(path, kMaxConfigFileBytes)
        .and_then([&path](const QByteArray &text) { return parseDocument(text, path); })
        .map(&QJsonDocument::object);
}

/// The longest delay that a registry has asked for, from skopeo's debug log.
qint64 requestedDelaySeconds(const QByteArray &log)
{
    static const QRegularExpression header(R"(Detected 'Retry-After' header \\"([^\\]*))");
    qint64 seconds = 0;
    for (const QRegularExpressionMatch &match : header.globalMatch(QString::fromLatin1(log))) {
        const auto named = retryAfterSeconds(match.captured(1), QDateTime::currentDateTimeUtc());
        seconds = std::max(seconds, named.value_or(0));
    }
    return seconds;
}

} // namespace

Skopeo::Skopeo(ImageStore::Staging staging)
    : m_staging(std::move(staging))
{
    // Otherwise skopeo keeps a cache in /var/lib/containers, which only pushes would use.
    m_environment.insert("_CONTAINERS_ROOTLESS_UID", "1");
    if (m_staging)
        m_environment.insert("XDG_DATA_HOME", *m_staging);
}

ToolCall Skopeo::call(const QStringList &arguments) const
{
    return {"skopeo", QStringList{"--tmpdir", *m_staging} + arguments, *m_staging, m_environment};
}

/// After status 429, skopeo silently waits and retries, but never waits for more than a minute.
Task<QByteArray> Skopeo::runWithRegistry(ToolCall tool)
{
    constexpr qint64 maxObeyedSeconds = 60;
    const QString log = *m_staging + "/log-" + QString::number(++m_logs);
    const QString limited = QStringLiteral("the registry limits requests (HTTP 429)");
    tool.arguments.prepend("--debug");
    tool.logFile = log;
    tool.check = [log, limited, next = tool.check]() -> Result<void> {
        if (requestedDelaySeconds(readToolLog(log)) > maxObeyedSeconds)
            return fail(code::io, limited);
        return next ? next() : Result<void>();
    };
    const auto ran = co_await runTool(tool);
    m_retryAfter.reset();
    if (ran)
        co_return ran;
    static const QRegularExpression symptom(
        "HTTP 429|too ?many ?requests|deadline exceeded|sent no data",
        QRegularExpression::CaseInsensitiveOption);
    const QByteArray text = readToolLog(log);
    const qint64 seconds = requestedDelaySeconds(text);
    if ((seconds == 0 && !text.contains("Too many requests to")) ||
        !ran.error().text().contains(symptom))
        co_return ran;
    m_retryAfter = seconds;
    const QString until = QDateTime::currentDateTimeUtc().addSecs(seconds).toString(Qt::ISODate);
    co_return fail(code::io, seconds > 0 ? limited + " until " + until : limited);
}

Task<QJsonObject> Skopeo::useCredentials(store::StoreClient *store, QMap<QString, QString> own)
{
    const store::GetRequest local{.key = kCredentialsKey};
    auto stored = co_await store::quorumGet(*store, kCredentialsKey);
    if (!isOkOrKeyNotFound(stored)) // a node without quorum can still pull
        stored = co_await store::get(*store, local);
    if (!isOkOrKeyNotFound(stored))
        co_return fail(stored.error());
    auto credentials = decodeCredentials(stored ? stored->node.value : QByteArray());
    QD_CO_TRY(credentials);
    credentials->auths.insert(own);
    auto file = readAuthFile(m_environment);
    if (credentials->auths.isEmpty())
        co_return file.value_or(QJsonObject());
    QD_CO_TRY(file);
    QJsonObject helpers = file->value(u"credHelpers").toObject();
    QJsonObject auths = file->value(u"auths").toObject();
    for (auto it = credentials->auths.cbegin(); it != credentials->auths.cend(); ++it) {
        auths.insert(it.key(), QJsonObject{{"auth", it.value()}});
        helpers.remove(it.key().section(u'/', 0, 0));
    }
    file->insert(u"credHelpers", helpers);
    file->insert(u"auths", auths);
    if (!m_staging) // the caller only sends a probe
        co_return file;
    // With --authfile, skopeo would no longer fall back to ~/.docker/config.json.
    m_environment.remove("REGISTRY_AUTH_FILE");
    m_environment.insert("XDG_RUNTIME_DIR", *m_staging);
    const QString directory = *m_staging + "/containers";
    co_return makeSubdirectory(directory)
        .and_then(
            [&] { return appendToFile(directory + "/auth.json", QJsonDocument(*file).toJson()); })
        .map([&file] { return *file; });
}

Task<std::optional<Manifest>> Skopeo::inspect(Reference reference)
{
    constexpr int maxNesting = 2;
    Reference current = std::move(reference);
    for (int depth = 0; depth < maxNesting; ++depth) {
        const ToolCall inspect =
            call({"--command-timeout", "2m", "inspect", "--raw", "docker://" + current.fullName()});
        QD_CO_TRY_ASSIGN(bytes, co_await runWithRegistry(inspect));
        QD_CO_TRY_ASSIGN(document, parseDocument(*bytes, "the manifest"));
        const QJsonObject object = document->object();
        if (object[u"schemaVersion"] == 1)
            co_return std::nullopt;
        if (!current.digest.isEmpty() && digestOf(*bytes) != current.digest)
            co_return fail(code::corrupt, "the manifest does not match its digest");
        if (!object.contains(u"manifests"))
            co_return parseManifest(*bytes);
        current.digest = manifestForPlatform(object, nodeArchitecture());
        if (current.digest.isEmpty())
            break;
    }
    co_return fail(missingPlatformError());
}

Task<QString> Skopeo::downloadBlobs(
    const Reference *reference, const QString *layout, std::function<qint64()> totalBytes,
    Transfer *transfer)
{
    const QString name = QStringLiteral("image-%1").arg(++m_copies);
    const Source source{
        {"--preserve-digests", "--digestfile=digest",
         "--dest-shared-blob-dir=" + *layout + "/blobs", "docker://" + reference->fullName(),
         "oci:" + name},
        0,
        {*m_staging + u'/' + name, *layout + "/blobs/sha256"},
        std::move(totalBytes)};
    QD_CO_TRY(co_await copy(&source, transfer));
    const auto digest = readRange(*m_staging + "/digest", 0, kMaxReferenceLength);
    if (digest && !isDigest(*digest))
        co_return fail(code::unsupported, "the manifest has no SHA-256 digest");
    co_return digest.map([](const QByteArray &text) { return QString(text); });
}

Task<VerifiedImage> Skopeo::downloadConverted(const Reference &reference, Transfer *transfer)
{
    return copyAndVerify({{"--format=v2s2", "docker://" + reference.fullName()}}, transfer);
}

Task<VerifiedImage> Skopeo::extract(const QString &source, qint64 uploadedBytes, Transfer *transfer)
{
    return copyAndVerify({{source}, uploadedBytes}, transfer);
}

Task<> Skopeo::copy(const Source *source, Transfer *transfer)
{
    constexpr int stalledMs = 120'000;
    const bool isDownload = source->uploadedBytes == 0;
    const QString step = isDownload ? QStringLiteral("Downloading") : QStringLiteral("Reading");
    qint64 copied = 0;
    control::Reservation room;
    QElapsedTimer sinceProgress;
    sinceProgress.start();
    ToolCall tool = call(QStringList{"copy", "--quiet", "--remove-signatures"} + source->arguments);
    tool.check = [&]() -> Result<void> {
        qint64 now = 0;
        for (const QString &directory : source->directories)
            now += bytesIn(directory);
        if (std::exchange(copied, now) != now)
            sinceProgress.start();
        const qint64 total = source->totalBytes ? source->totalBytes() : 0;
        transfer->report(step, total > 0 ? qMin(copied, total) : copied, total);
        if (isDownload && sinceProgress.hasExpired(stalledMs))
            return fail(code::deadline, "the registry has sent no data for 2 minutes");
        if (isDownload && qMax(copied, total) > kMaxArchiveBytes)
            return fail(code::limit, "it is larger than " + formatSize(kMaxArchiveBytes));
        // skopeo decompresses the layers of a Docker archive.
        QD_TRY(UnpackBudget(isDownload ? kMaxArchiveBytes : source->uploadedBytes)
                   .addStreamBytes(copied));
        if (room || total == 0) // the size is unknown until the manifest has arrived
            return checkFreeSpace(*m_staging, 0);
        return control::tryReserveRoom(*m_staging, total - copied, control::RoomUse::Replaceable)
            .map([&room](const control::Reservation &granted) { room = granted; });
    };
    transfer->report(step);
    auto run = isDownload ? runWithRegistry(tool) : runTool(tool);
    const auto ran = co_await run;
    if (!ran && ran.error().message.contains(u"no image found in"))
        co_return fail(missingPlatformError());
    co_return ran.map([](const QByteArray &) {});
}

Task<VerifiedImage> Skopeo::copyAndVerify(Source source, Transfer *transfer)
{
    const QString name = QStringLiteral("image-%1").arg(++m_copies);
    const QString directory = *m_staging + u'/' + name;
    source.arguments.append("dir:" + name);
    source.directories.append(directory);
    QD_CO_TRY(co_await copy(&source, transfer));
    transfer->report("Verifying");
    const qint64 sourceBytes = source.uploadedBytes > 0 ? source.uploadedBytes : kMaxArchiveBytes;
    auto verify = onWorker<VerifiedImage>([directory, sourceBytes](const CancelFlag &cancelled) {
        return verifyCopiedImage(directory, sourceBytes, cancelled);
    });
    co_return co_await verify;
}

Task<> setCredentials(store::StoreClient *store, api::RegistryLogin login)
{
    const api::RegistryLogin request = std::move(login);
    QD_CO_TRY_ASSIGN(registry, parseRegistry(request.name));
    const bool isLogout = request.password.isEmpty();
    const QByteArray pair = (request.username + u':' + request.password).toUtf8();
    if (!isLogout && (request.username.isEmpty() || request.username.contains(u':')))
        co_return fail(code::badInput, "The user name must not be empty or contain \":\"");
    if (pair.size() > kMaxCredentialBytes)
        co_return fail(code::limit, "The user name and password are longer than 8 KiB");
    const auto compute = [&](const QByteArray &value) -> Result<QByteArray> {
        auto record = decodeCredentials(value);
        QD_TRY(record);
        if (isLogout && record->auths.remove(*registry) == 0)
            return fail(code::notFound, "none are stored");
        if (!isLogout)
            record->auths.insert(*registry, QString::fromLatin1(pair.toBase64()));
        if (record->auths.size() > kMaxRegistryLogins)
            return fail(code::limit, "credentials are already stored for 50 registries");
        return encodeRecord(*record);
    };
    auto write = editKey(store, kCredentialsKey, compute);
    const auto written = co_await write;
    if (!written)
        co_return fail(written.error().during("Cannot change the credentials for " + *registry));
    co_return {};
}

} // namespace qd::images
