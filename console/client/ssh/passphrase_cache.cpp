// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/ssh/passphrase_cache.h"

#include <QCborMap>
#include <QCborValue>
#include <array>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::ssh {
namespace {

constexpr auto kHandoverVariable = "QD_SSH_PASSPHRASE_FD";
constexpr qsizetype kMaxHandoverBytes = 64 * 1024; // the capacity of a pipe

QCborMap inheritedPassphrases()
{
    const int descriptor = qEnvironmentVariableIntValue(kHandoverVariable);
    struct stat status = {};
    if (descriptor <= STDERR_FILENO || ::fstat(descriptor, &status) != 0 ||
        !S_ISFIFO(status.st_mode))
        return {};
    QByteArray bytes(kMaxHandoverBytes, '\0');
    const ssize_t count = ::read(descriptor, bytes.data(), bytes.size());
    ::close(descriptor);
    return QCborValue::fromCbor(bytes.left(qMax<ssize_t>(count, 0))).toMap();
}

QCborMap &passphrases()
{
    static QCborMap cache = inheritedPassphrases();
    return cache;
}

} // namespace

QString cachedPassphrase(const QString &keyFile)
{
    return passphrases().value(keyFile).toString();
}

void cachePassphrase(const QString &keyFile, const QString &passphrase)
{
    passphrases().insert(keyFile, passphrase);
}

PassphraseHandover::PassphraseHandover()
{
    std::array<int, 2> ends{};
    if (passphrases().isEmpty() || ::pipe2(ends.data(), O_NONBLOCK) != 0)
        return;
    const QByteArray bytes = passphrases().toCborValue().toCbor();
    // If the write fails, the child reports that it needs a passphrase.
    [[maybe_unused]] const ssize_t written = ::write(ends[1], bytes.constData(), bytes.size());
    ::close(ends[1]);
    m_readEnd = ends[0];
}

PassphraseHandover::~PassphraseHandover()
{
    if (m_readEnd >= 0)
        ::close(m_readEnd);
}

QProcessEnvironment PassphraseHandover::environment() const
{
    QProcessEnvironment environment = QProcessEnvironment::systemEnvironment();
    if (m_readEnd >= 0)
        environment.insert(QLatin1String(kHandoverVariable), QString::number(m_readEnd));
    return environment;
}

} // namespace qd::ssh
