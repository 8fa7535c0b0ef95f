// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/session/key_store.h"

#include "console/client/session/keychain.h"
#include "shared/base/log.h"
#include "shared/base/string_utils.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QJsonDocument>
#include <QJsonObject>

namespace qd::session {
namespace {

constexpr int kReferenceVersion = 1;
constexpr qint64 kMaxReferenceBytes = 64 * 1024;

/// The content of `NAME.keychain`. It stays valid when the directory is moved or copied.
struct KeychainReference {
    QString entry;
    QString owner; ///< the reference file for which the entry was created
};

Result<KeychainReference> readReference(const QString &path)
{
    QFile file(path);
    if (!file.open(QIODevice::ReadOnly))
        return fail(code::io, QStringLiteral("Cannot read %1: %2").arg(path, file.errorString()));
    const QJsonObject json = QJsonDocument::fromJson(file.read(kMaxReferenceBytes)).object();
    const KeychainReference reference{json["entry"].toString(), json["owner"].toString()};
    if (json["version"].toInt() != kReferenceVersion || reference.entry.isEmpty())
        return fail(
            code::corrupt, QStringLiteral("%1 is damaged or from a newer version").arg(path));
    return reference;
}

Result<void> writeReference(const QString &path, const KeychainReference &reference)
{
    const QJsonObject json{
        {"version", kReferenceVersion}, {"entry", reference.entry}, {"owner", reference.owner}};
    return writePrivately(path, QJsonDocument(json).toJson());
}

/// True if `path` is a copy and the original still needs the entry.
bool isBorrowed(const KeychainReference &reference, const QString &path)
{
    if (QFileInfo(reference.owner).canonicalFilePath() == QFileInfo(path).canonicalFilePath())
        return false;
    const auto original = readReference(reference.owner);
    return original && original->entry == reference.entry;
}

Error withAdvice(Error error)
{
    if (error.code == keychain::codeLocked)
        error.message += "; unlock it and try again";
    else if (error.code == keychain::codeUnavailable)
        error.message += "; use the desktop session that holds the key, or pair again";
    else if (error.code == code::notFound)
        error.message += "; pair again";
    return error;
}

} // namespace

KeyStore::KeyStore(const QString &directory, bool filesOnly)
    : m_directory(QDir(directory).absolutePath())
    , m_filesOnly(filesOnly)
    , m_files(directory)
{
}

QString KeyStore::referenceFile(const QString &name) const
{
    return m_directory + u'/' + fileNameOf(name) + QLatin1String(".keychain");
}

bool KeyStore::usesKeychain() const
{
    return !m_filesOnly && keychain::mayExist();
}

KeyStore::Location KeyStore::location(const QString &name) const
{
    if (const auto key = m_files.load(name); key || key.error().code != code::notFound)
        return Location::File;
    return QFile::exists(referenceFile(name)) ? Location::Keychain : Location::Missing;
}

void KeyStore::putInKeychain(const QString &name, const QByteArray &key, const Done &done)
{
    // With the digest in the name, concurrent moves agree and no key can overwrite another.
    const QString path = referenceFile(name);
    const KeychainReference reference{path + u'#' + sha256Hex(key).left(16), path};
    keychain::write(reference.entry, key, &m_context, [=, this](const Result<void> &written) {
        if (!written)
            return done(written);
        const auto previous = readReference(path);
        const bool isReplaced =
            previous && previous->entry != reference.entry && !isBorrowed(*previous, path);
        if (const auto linked = writeReference(path, reference); !linked || !isReplaced)
            return done(linked);
        keychain::remove(previous->entry, &m_context, [done](const Result<void> &) { done({}); });
    });
}

void KeyStore::unlock(const QString &name, const Done &done)
{
    const auto file = m_files.load(name);
    if (file) {
        if (!usesKeychain())
            return done(m_unlocked.save(name, *file));
        return putInKeychain(name, *file, [=, this, key = *file](const Result<void> &moved) {
            if (!moved)
                qCInfo(lcSession).noquote() << "keeping the key file:" << moved.error().text();
            else if (m_files.load(name).value_or(QByteArray()) == key) // not replaced meanwhile
                m_files.remove(name);
            done(m_unlocked.save(name, key));
        });
    }
    if (file.error().code != code::notFound || !QFile::exists(referenceFile(name)))
        return done(fail(file.error()));
    const auto reference = readReference(referenceFile(name));
    if (!reference)
        return done(fail(reference.error()));
    keychain::read(reference->entry, &m_context, [=, this](const Result<QByteArray> &key) {
        if (key)
            done(m_unlocked.save(name, *key));
        else
            done(fail(withAdvice(key.error()).during("Cannot read its key from the keychain")));
    });
}

void KeyStore::store(const QString &name, const QByteArray &key, const Stored &done)
{
    const auto storeInFile = [=, this](const QString &warning) {
        done(save(name, key).map([&warning] { return warning; }));
    };
    if (!usesKeychain())
        return storeInFile({});
    putInKeychain(name, key, [=, this](const Result<void> &stored) {
        if (stored) {
            m_files.remove(name);
            done(m_unlocked.save(name, key).map([] { return QString(); }));
        } else if (stored.error().code == keychain::codeUnavailable) {
            storeInFile({});
        } else {
            storeInFile(QStringLiteral("The key is stored in a file in %1 because %2. It moves to "
                                       "the keychain when that becomes usable.")
                            .arg(m_directory, stored.error().text()));
        }
    });
}

void KeyStore::removeFromKeychain(const QString &name, const Done &done)
{
    const QString path = referenceFile(name);
    if (!QFile::exists(path))
        return done({});
    const auto reference = readReference(path);
    if (!reference)
        return done(fail(reference.error()));
    if (isBorrowed(*reference, path))
        return done({});
    keychain::remove(reference->entry, &m_context, done);
}

Result<void> KeyStore::save(const QString &name, const QByteArray &secret)
{
    return m_files.save(name, secret).and_then([&] { return m_unlocked.save(name, secret); });
}

Result<QByteArray> KeyStore::load(const QString &name) const
{
    const auto file = m_files.load(name);
    if (file || location(name) != Location::Keychain)
        return file;
    if (const auto key = m_unlocked.load(name))
        return key;
    return fail(keychain::codeLocked, "The key has not been read from the keychain");
}

void KeyStore::remove(const QString &name)
{
    m_files.remove(name);
    m_unlocked.remove(name);
    QFile::remove(referenceFile(name));
}

} // namespace qd::session
