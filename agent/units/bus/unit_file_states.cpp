// SPDX-License-Identifier: GPL-3.0-or-later
// Whether unit files are enabled: what follows from the links that there are.
#include "agent/units/bus/errors.h"
#include "agent/units/bus/links.h"
#include "agent/units/bus/unit_files.h"
#include "shared/formats/unitfile/unit_name.h"

#include "agent/units/driver/unit_folders.h"
#include <QDir>
#include <QFileInfo>

namespace qd::units::bus {

namespace {

using unitfile::NameKind;

constexpr QDir::Filters kFiles = QDir::Files | QDir::System;

/// Where units are listed that others start: a.target.wants, a.target.requires.
QStringList foldersOfLinks(const QDir &dir)
{
    return dir.entryList(
        {QStringLiteral("*.wants"), QStringLiteral("*.requires")},
        QDir::Dirs | QDir::NoDotAndDotDot);
}

void addLinks(QList<UnitLink> &out, const QString &place, int folder, bool isInside)
{
    for (const QFileInfo &entry : QDir(place).entryInfoList(kFiles)) {
        if (entry.isSymLink())
            out.append(
                {folder, isInside, entry.fileName(), baseName(linkTarget(entry.filePath()))});
    }
}

/// The names under which [Install] has a unit started.
QStringList knownNames(const QString &unit, const InstallSection &install)
{
    QStringList out = install.alias + QStringList{unit};
    if (!install.defaultInstance.isEmpty())
        out.append(unitfile::instanceOf(unit, install.defaultInstance));
    return out;
}

} // namespace

QList<UnitLink> UnitFiles::links() const
{
    QList<UnitLink> out;
    for (int i = 0; i < m_folders.search.size(); ++i) {
        const QDir dir(m_folders.search[i]);
        for (const QString &name : foldersOfLinks(dir))
            addLinks(out, dir.filePath(name), i, true);
        addLinks(out, dir.path(), i, false);
    }
    return out;
}

/// Of a unit to which links lead; empty: none does. `isExact`: only those that enabling it makes.
QString UnitFiles::stateByLinks(const Found &unit, const QList<UnitLink> &links, bool isExact) const
{
    const QStringList known = knownNames(unit.name, unit.install);
    // What has its name in a folder further down is hidden by the unit's own file.
    const qsizetype own = m_folders.search.indexOf(unit.path.section(QLatin1Char('/'), 0, -2));
    QString linked;
    bool isRuntime = false;
    bool isElsewhere = false;
    for (const UnitLink &link : links) {
        const QString &folder = m_folders.search[link.folder];
        const bool isPersistent = folder == m_folders.persistent;
        const bool byName = link.name == unit.name && (own < 0 || link.folder <= own);
        const bool byTarget = link.target == unit.name;
        if (byName && byTarget && !link.isInside) {
            if (isPersistent)
                linked = QStringLiteral("linked");
            else if (linked.isEmpty() && folder == m_folders.runtime)
                linked = QStringLiteral("linked-runtime");
            continue;
        }
        if ((!byName && !byTarget) || (isExact && !known.contains(link.name)))
            continue;
        if (isPersistent)
            return QStringLiteral("enabled");
        (folder == m_folders.runtime ? isRuntime : isElsewhere) = true;
    }
    if (isRuntime)
        return QStringLiteral("enabled-runtime");
    if (isElsewhere && unitfile::nameKind(unit.name) == NameKind::Instance)
        return QStringLiteral("static");
    return linked;
}

Result<QString> UnitFiles::state(const QString &name, const QList<UnitLink> &links) const
{
    const auto found = discover(name);
    if (!found)
        return fail(error::fileNotFound, QStringLiteral("No such file or directory"));
    const QString &path = found->path;
    if (found->isMasked)
        return path.startsWith(m_folders.runtime + QLatin1Char('/'))
                   ? QStringLiteral("masked-runtime")
                   : QStringLiteral("masked");
    if (baseName(path) != name && unitfile::nameKind(found->name) != NameKind::Instance)
        return QStringLiteral("alias");
    if (path.contains(QLatin1String("/systemd/transient/")))
        return QStringLiteral("transient");
    if (path.contains(QLatin1String("/systemd/generator")))
        return QStringLiteral("generated");
    if (const QString state = stateByLinks(*found, links, true); !state.isEmpty())
        return state;
    if (!stateByLinks(*found, links, false).isEmpty())
        return QStringLiteral("indirect");
    if (found->install.links())
        return QStringLiteral("disabled");
    return found->install.also.isEmpty() ? QStringLiteral("static") : QStringLiteral("indirect");
}

QStringList UnitFiles::fileNames() const
{
    QStringList out;
    QSet<QString> seen;
    for (const QString &dir : m_folders.search) {
        for (const QString &name : QDir(dir).entryList(kFiles)) {
            if (unitfile::isValidName(name) && !seen.contains(name))
                out.append(name);
            seen.insert(name);
        }
    }
    return out;
}

QList<Pair> UnitFiles::list() const
{
    const QList<UnitLink> all = links();
    QList<Pair> out;
    for (const QString &name : fileNames())
        out.append(Pair{find(name), state(name, all).value_or(QStringLiteral("bad"))});
    return out;
}

QStringList UnitFiles::linksOf(const QString &name, bool runtime) const
{
    const QDir dir(folder(runtime));
    QStringList out;
    for (const QString &place : foldersOfLinks(dir)) {
        const QString path = dir.filePath(place) + QLatin1Char('/') + name;
        if (QFileInfo(path).isSymLink())
            out.append(path);
    }
    return out;
}

} // namespace qd::units::bus
