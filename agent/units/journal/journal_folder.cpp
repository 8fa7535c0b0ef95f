// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/journal/journal_folder.h"

#include "shared/base/log.h"

#include "shared/base/string_utils.h"
#include "shared/os/mounts.h"
#include <QDateTime>
#include <QDir>
#include <QFile>
#include <QRandomGenerator>

namespace qd::journal {

namespace {

const QString kUnborn = QStringLiteral("system@unitd.new");

qint64 nowUs()
{
    return QDateTime::currentMSecsSinceEpoch() * 1000;
}

} // namespace

JournalFolder::JournalFolder(QString path, FileOrigin origin)
    : m_path(std::move(path))
    , m_origin(std::move(origin))
{
}

JournalFolder::~JournalFolder()
{
    ignore(sync());
}

Result<void> JournalFolder::open()
{
    auto found = JournalFile::reopen(pathOf(kActiveFile), m_origin, space().limits.maxFile);
    if (found) {
        m_file = std::move(*found);
        tidy();
        return {};
    }
    if (found.error().code == code::conflict)
        return fail(found.error());
    if (found.error().code != code::notFound) {
        qCInfo(lcJournal).noquote() << found.error().text() << "- starting a new file";
        setAside();
    }
    return begin();
}

/// As journald does with a file that nobody may trust to write on.
void JournalFolder::setAside()
{
    const QString name =
        QStringLiteral("system@%1-%2.journal~")
            .arg(hex64(quint64(nowUs())), hex64(QRandomGenerator::global()->generate64()));
    QFile::rename(pathOf(kActiveFile), pathOf(name));
}

/// Nobody sees the file before it is one.
Result<void> JournalFolder::begin()
{
    clear();
    QFile::remove(pathOf(kUnborn));
    auto made = JournalFile::create(pathOf(kUnborn), m_origin, space().limits.maxFile);
    if (!made) {
        QFile::remove(pathOf(kUnborn));
        return fail(made.error());
    }
    if (!QFile::rename(pathOf(kUnborn), pathOf(kActiveFile)))
        return fail(
            code::io,
            QStringLiteral("cannot rename the new journal file to %1").arg(pathOf(kActiveFile)));
    m_file = std::move(*made);
    return {};
}

/// system@COUNT-FIRST-TIME.journal, by which journalctl --vacuum knows what is closed.
void JournalFolder::archive()
{
    m_origin = m_file->origin();
    if (m_file->entries() == 0) {
        m_file.reset();
        QFile::remove(pathOf(kActiveFile));
        return;
    }
    const auto count = QByteArray(
        reinterpret_cast<const char *>(m_origin.seqnumId.data()),
        qsizetype(m_origin.seqnumId.size()));
    const QString name = QStringLiteral("system@%1-%2-%3.journal")
                             .arg(
                                 QString::fromLatin1(count.toHex()), hex64(m_file->headSeqnum()),
                                 hex64(m_file->headRealtime()));
    m_file->archive();
    m_file.reset();
    QFile::rename(pathOf(kActiveFile), pathOf(name));
    m_closed.append(pathOf(name));
}

Result<void> JournalFolder::rotate()
{
    if (m_file)
        archive();
    return begin();
}

Result<void> JournalFolder::write(const JournalEntry &entry)
{
    // Files are searched by time, so time in them must not run back.
    if (m_file && m_file->entries() > 0 && quint64(entry.realtimeUs) < m_file->tailRealtime())
        archive();
    if (!m_file)
        return beginAndWrite(entry);
    auto written = m_file->append(entry);
    if (written || written.error().code == code::badInput)
        return written;
    if (written.error().code == code::noSpace) {
        clear();
        return m_file->append(entry);
    }
    if (written.error().code == code::limit) {
        archive();
        return beginAndWrite(entry);
    }
    qCWarning(lcJournal).noquote() << written.error().text() << "- starting a new file";
    m_origin = m_file->origin();
    m_file.reset();
    setAside();
    return beginAndWrite(entry);
}

Result<void> JournalFolder::beginAndWrite(const JournalEntry &entry)
{
    if (auto begun = begin(); !begun)
        return begun;
    return m_file->append(entry);
}

void JournalFolder::tidy()
{
    clear();
    const bool isOld = m_file && m_file->entries() > 0 && m_settings.maxFileUs > 0 &&
                       quint64(nowUs()) > m_file->headRealtime() + m_settings.maxFileUs;
    if (isOld)
        archive(); // the next entry begins another one
}

void JournalFolder::clear()
{
    const Space now = space();
    Keep keep;
    // The one that is written to may grow to its full size.
    keep.bytes = now.allowed - std::min(now.allowed, now.limits.maxFile);
    keep.files = m_settings.maxFiles;
    if (m_settings.retentionUs > 0)
        keep.newerThanUs = nowUs() - qint64(m_settings.retentionUs);
    vacuum(m_path, kActiveFile, keep);
}

JournalFolder::Space JournalFolder::space() const
{
    const auto disk = os::fileSystemUsage(m_path).value_or(os::FileSystemUsage());
    Space out;
    out.limits = limitsFor(quint64(disk.totalBytes), m_settings);
    out.used = usedBy(m_path);
    out.allowed = allowance(out.limits, out.used, quint64(disk.availableBytes));
    return out;
}

quint64 JournalFolder::room() const
{
    const Space now = space();
    return now.allowed - std::min(now.allowed, now.used);
}

Result<void> JournalFolder::sync()
{
    for (const QString &path : std::exchange(m_closed, {}))
        MappedFile::syncClosed(path);
    return m_file ? m_file->sync() : Result<void>{};
}

void JournalFolder::tellWatchers()
{
    if (m_file)
        m_file->tellWatchers();
}

} // namespace qd::journal
