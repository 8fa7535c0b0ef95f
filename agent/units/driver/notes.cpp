// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/notes.h"

#include "shared/base/log.h"

#include "shared/os/files.h"
#include <QDir>
#include <QFile>
#include <cstdio>

namespace qd::units {

namespace {

const QString kFresh = QStringLiteral("/.new"); ///< hidden: no note yet

} // namespace

QMap<QString, QByteArray> Notes::open(const QString &folder)
{
    m_folder = folder;
    const QDir dir(folder);
    (void)dir.mkpath(QStringLiteral("."));
    QMap<QString, QByteArray> out;
    for (const QString &name : dir.entryList(QDir::Files)) {
        QFile file(dir.filePath(name));
        if (file.open(QIODevice::ReadOnly))
            out.insert(name, file.readAll());
    }
    return out;
}

/// The old text is there until the new one is. Not synced: it is of no use after a start of the
/// machine.
void Notes::write(const QString &name, const QByteArray &text) const
{
    if (m_folder.isEmpty())
        return;
    const QString fresh = m_folder + kFresh;
    const QString place = m_folder + u'/' + name;
    if (!overwriteFile(fresh, text) || !renamePath(fresh, place))
        qCWarning(lcUnits).noquote() << "cannot write" << place;
}

void Notes::remove(const QString &name) const
{
    if (!m_folder.isEmpty())
        QFile::remove(m_folder + u'/' + name);
}

} // namespace qd::units
