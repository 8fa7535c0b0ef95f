// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/exec/unit_places.h"

#include "shared/base/log.h"

#include "shared/os/files.h"
#include "shared/os/proc.h"
#include "shared/os/remove_tree.h"
#include <QDir>
#include <QFile>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::units {

namespace {

QString makePrivate(const QString &parent, const QString &unit)
{
    const QByteArray id = kernelBootId().replace("-", "");
    QByteArray name = QFile::encodeName(parent) + "/systemd-private-" + id + '-' +
                      QFile::encodeName(unit) + "-XXXXXX";
    if (mkdtemp(name.data()) == nullptr)
        return {};
    const QByteArray inside = name + "/tmp";
    if (mkdir(inside.constData(), 0700) != 0 || chmod(inside.constData(), 01777) != 0)
        return {};
    return QFile::decodeName(name);
}

void removeFolder(const QString &path)
{
    if (const auto removed = removeTree(path); !removed)
        qCWarning(lcUnits).noquote() << removed.error().text();
}

} // namespace

void UnitPlaces::setHiding(const QString &folder)
{
    m_hiding = folder;
    QDir().mkpath(staging());
    QDir().mkpath(folder + QStringLiteral("/dir"));
    ignore(overwriteFile(folder + QStringLiteral("/reg"), {}));
    for (const char *name : {"/dir", "/reg"})
        (void)chmod(QFile::encodeName(folder + QLatin1String(name)).constData(), 0);
    const QMap<QString, QByteArray> old = m_notes.open(folder + QStringLiteral("/private"));
    for (auto it = old.cbegin(); it != old.cend(); ++it) {
        for (const QByteArray &path : it->split('\n')) {
            if (!path.isEmpty())
                m_old[it.key()].push_back(QFile::decodeName(path));
        }
    }
}

void UnitPlaces::takeOver(const QString &unit)
{
    if (const auto found = m_old.find(unit); found != m_old.end()) {
        m_privateTmp[unit] = std::move(found->second);
        m_old.erase(found);
    }
}

void UnitPlaces::forgetOld()
{
    for (const auto &[unit, folders] : std::exchange(m_old, {})) {
        for (const QString &folder : folders)
            removeFolder(folder);
        m_notes.remove(unit);
    }
}

std::optional<UnitPlaces::PrivateTmp> UnitPlaces::privateTmp(const QString &unit)
{
    takeOver(unit);
    std::vector<QString> &made = m_privateTmp[unit];
    for (const char *parent : {"/tmp", "/var/tmp"}) {
        if (made.size() == 2)
            break;
        const QString folder = makePrivate(QLatin1String(parent), unit);
        if (folder.isEmpty())
            return std::nullopt;
        made.push_back(folder);
        m_notes.write(unit, QFile::encodeName(QStringList(made.begin(), made.end()).join(u'\n')));
    }
    const QString inside = QStringLiteral("/tmp");
    return PrivateTmp{made.front() + inside, made.back() + inside};
}

void UnitPlaces::ended(const QString &unit)
{
    const auto found = m_privateTmp.find(unit);
    if (found == m_privateTmp.end())
        return;
    for (const QString &folder : found->second)
        removeFolder(folder);
    m_notes.remove(unit);
    m_privateTmp.erase(found);
}

} // namespace qd::units
