// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/power.h"

#include "shared/os/files.h"
#include <QFile>
#include <QUuid>
#include <array>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::host {

namespace {

constexpr size_t kPieceBytes = 256;

} // namespace

Power::Power(const NodeSpec &spec)
    : m_spec(spec)
{
}

Power::~Power()
{
    if (!m_file.isValid())
        return;
    QFile::remove(m_spec.powerPipe());
    QFile::remove(m_spec.powerFile());
}

Result<void> Power::open()
{
    QFile::remove(m_spec.powerPipe());
    const QByteArray path = QFile::encodeName(m_spec.powerPipe());
    if (mkfifo(path.constData(), 0600) == 0)
        m_file = openFile(m_spec.powerPipe(), O_RDWR | O_NONBLOCK);
    if (!m_file.isValid())
        return errnoFailure("cannot open " + m_spec.powerPipe());
    note(QStringLiteral("on"));
    return {};
}

QString Power::take()
{
    std::array<char, kPieceBytes> piece{};
    const ssize_t size = !m_file.isValid() ? 0 : ::read(m_file.get(), piece.data(), piece.size());
    if (size > 0)
        m_heard.append(piece.data(), size);
    const qsizetype end = m_heard.indexOf('\n');
    if (end < 0)
        return {};
    const QString out = QString::fromLatin1(m_heard.left(end));
    m_heard.remove(0, end + 1);
    return out;
}

void Power::note(const QString &state) const
{
    ignore(overwriteFile(m_spec.powerFile(), state.toLatin1() + '\n'));
}

Result<void> Power::renewBootId() const
{
    return overwriteFile(
        m_spec.bootIdFile(), QUuid::createUuid().toString(QUuid::WithoutBraces).toLatin1() + '\n');
}

QString powerState(const NodeSpec &spec)
{
    QFile file(spec.powerFile());
    if (firstProcess(spec.dir) == 0 || !file.open(QIODevice::ReadOnly))
        return QStringLiteral("off");
    return QString::fromLatin1(file.readAll()).trimmed();
}

Result<void> wake(const NodeSpec &spec)
{
    const QString state = powerState(spec);
    if (state != u"suspended" && state != u"hibernated")
        return fail(
            code::conflict, QStringLiteral("%1 is not suspended: it is %2").arg(spec.name, state));
    return overwriteFile(spec.powerPipe(), "wake\n");
}

} // namespace qd::host
