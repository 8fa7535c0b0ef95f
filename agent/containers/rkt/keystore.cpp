// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/keystore.h"

#include "agent/containers/rkt/engine/manifest.h"

#include <QDirIterator>

namespace qd::appc {
namespace {

/// The key files by their path below "trustedkeys". A local file replaces the system's, and an
/// empty one disables it.
QMap<QString, QString> keyFiles(const Settings &settings)
{
    QMap<QString, QString> files;
    for (const QString &config : {settings.systemConfig, settings.localConfig}) {
        const QDir root(config + "/trustedkeys");
        for (QDirIterator it(root.absolutePath(), QDir::Files, QDirIterator::Subdirectories);
             it.hasNext();) {
            const QFileInfo file = it.nextFileInfo();
            const QString name = root.relativeFilePath(file.filePath());
            if (file.size() == 0)
                files.remove(name);
            else if (matchesWhole(name, R"((root\.d|prefix\.d/.+)/[0-9a-f]{40})"))
                files.insert(name, file.filePath());
        }
    }
    return files;
}

QStringList newestFirst(QStringList paths)
{
    std::sort(paths.begin(), paths.end(), [](const QString &a, const QString &b) {
        return QFileInfo(a).lastModified() > QFileInfo(b).lastModified();
    });
    return paths;
}

Result<QByteArray> readKeyPackets(const QString &path)
{
    const auto keys = readFileBytes(path, kMaxOpenPgpBytes).and_then(parsePublicKeys);
    if (!keys)
        return fail(keys.error().during("keystore: cannot use " + path));
    if (keys->size() != 1 || keys->first().fingerprint != QFileInfo(path).fileName())
        return invalid("keystore: fingerprint mismatch: " + path);
    return keys->first().packets;
}

} // namespace

Result<QString> trustKey(const Settings &settings, const PublicKey &key, const QString &prefix)
{
    const QString directory = settings.localConfig + "/trustedkeys/" +
                              (prefix.isEmpty() ? "root.d" : "prefix.d/" + prefix);
    if (!QDir().mkpath(directory))
        return systemError(u"cannot create", directory);
    const QString path = directory + u'/' + key.fingerprint;
    return writeFile(path, armoredKey(key), 0644).and_then([&] { return syncPath(path); }).map([&] {
        return path;
    });
}

bool isTrustedFor(const Settings &settings, const QString &fingerprint, const QString &imageName)
{
    const auto files = keyFiles(settings);
    for (QString prefix = imageName; !prefix.isEmpty(); prefix.truncate(prefix.lastIndexOf(u'/'))) {
        if (files.contains("prefix.d/" + prefix + u'/' + fingerprint))
            return true;
    }
    return files.contains("root.d/" + fingerprint);
}

Result<void> checkSigner(const Settings &settings, const Signer &signer)
{
    QByteArray copies;
    for (const QString &path : newestFirst(keyFiles(settings).values())) {
        if (!path.endsWith(signer.fingerprint))
            continue;
        QD_TRY_ASSIGN(packets, readKeyPackets(path));
        copies.prepend(*packets);
    }
    return checkValidity(copies, signer, QDateTime::currentDateTimeUtc());
}

Result<Signer> verifySignature(
    const Settings &settings, const QString &file, const QString &signature, const QString &scratch)
{
    // gpgv uses the first copy of a key, and the newest file may have its revocation.
    QByteArray keyring;
    for (const QString &path : newestFirst(keyFiles(settings).values())) {
        QD_TRY_ASSIGN(packets, readKeyPackets(path));
        keyring += *packets;
    }
    QD_TRY(writeFile(scratch + "/keyring.gpg", keyring));
    const auto status = runProgram(
        {{"gpgv", "--homedir", scratch, "--keyring", scratch + "/keyring.gpg", "--status-fd", "1",
          "--log-file", "/dev/null", "--", signature, file}});
    if (!status && status.error().code == code::notFound)
        return fail(code::unsupported, "gpgv is missing on this node; install the package gpgv");
    return parseVerification(
        status ? QString(*status) : status.error().message, status.has_value());
}

} // namespace qd::appc
