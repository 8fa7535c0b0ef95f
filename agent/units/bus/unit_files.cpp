// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/bus/unit_files.h"

#include "agent/units/bus/errors.h"
#include "agent/units/bus/links.h"
#include "agent/units/driver/read_file.h"
#include "shared/formats/unitfile/unit_name.h"

#include "agent/units/driver/unit_folders.h"
#include <QDir>
#include <QDirIterator>
#include <QFileInfo>
#include <QMap>
#include <algorithm>

namespace qd::units::bus {

namespace {

using unitfile::NameKind;

constexpr int kMostAliases = 10;

tl::unexpected<Error> missing(const QString &name)
{
    return fail(error::noSuchUnit, QStringLiteral("Unit file %1 does not exist.").arg(name));
}

/// A name that leads elsewhere would have links made, and files removed, in other folders.
Result<void> checkNames(const QStringList &names)
{
    if (std::all_of(names.begin(), names.end(), unitfile::isValidName))
        return {};
    return fail(error::invalidArgs, QStringLiteral("Invalid argument"));
}

/// Removes the links that have a marked name or lead to something marked, and then those that led
/// to one of them.
QList<FileChange> removeMarked(const QString &folder, QSet<QString> marked)
{
    QList<FileChange> changes;
    for (qsizetype before = -1; before != changes.size();) {
        before = changes.size();
        QStringList links;
        QDirIterator entries(
            folder, QDir::AllEntries | QDir::System | QDir::NoDotAndDotDot,
            QDirIterator::Subdirectories);
        while (entries.hasNext()) {
            const QString path = entries.next();
            if (QFileInfo(path).isSymLink() && unitfile::isValidName(baseName(path)))
                links.append(path);
        }
        for (const QString &path : std::as_const(links)) {
            const QString end = QFileInfo(path).canonicalFilePath();
            const QString target = end.isEmpty() ? linkTarget(path) : end;
            if (!marked.contains(target) && !marked.contains(baseName(target)) &&
                !marked.contains(baseName(path)))
                continue;
            if (!removePath(path, changes))
                continue;
            marked.insert(path);
            if (const QString place = QFileInfo(path).path(); place != folder)
                QDir().rmdir(place); // goes only when it is empty
        }
    }
    return changes;
}

} // namespace

UnitFiles::UnitFiles(Folders folders)
    : m_folders(std::move(folders))
{
}

QString UnitFiles::find(const QString &name) const
{
    for (const QString &dir : name.isEmpty() ? QStringList() : m_folders.search) {
        const QString path = dir + QLatin1Char('/') + name;
        if (isThere(path))
            return path;
    }
    return {};
}

bool UnitFiles::isInSearch(const QString &path) const
{
    return m_folders.search.contains(path.section(QLatin1Char('/'), 0, -2));
}

bool UnitFiles::isMadeByEnabling(const QString &path) const
{
    const QString place = path.section(QLatin1Char('/'), 0, -2);
    return place == m_folders.persistent || place == m_folders.runtime;
}

/// By the names of the files; of two with the same name the one in the first folder counts.
QStringList UnitFiles::dropIns(const QString &name) const
{
    QMap<QString, QString> found;
    for (const QString &owner : {name, unitfile::templateOf(name)}) {
        for (const QString &dir : owner.isEmpty() ? QStringList() : m_folders.search) {
            const QDir place(dir + QLatin1Char('/') + owner + QStringLiteral(".d"));
            for (const QString &file : place.entryList({QStringLiteral("*.conf")}, QDir::Files)) {
                if (!found.contains(file))
                    found.insert(file, place.filePath(file));
            }
        }
    }
    return found.values();
}

Result<UnitFiles::Found> UnitFiles::discover(const QString &given) const
{
    Found out;
    out.name = baseName(given);
    QString path = given.startsWith(QLatin1Char('/')) ? QDir::cleanPath(given) : QString();
    for (int depth = 0; depth < kMostAliases; ++depth) {
        if (path.isEmpty())
            path = find(out.name);
        if (path.isEmpty())
            path = find(unitfile::templateOf(out.name));
        if (path.isEmpty() || !isThere(path))
            return missing(given);
        out.path = path;
        out.isMasked = isMask(path);
        const QString target = linkTarget(path);
        if (out.isMasked || target.isEmpty() || !isInSearch(target)) {
            if (out.isMasked)
                return out;
            if (!target.isEmpty())
                out.path = target; // kept elsewhere: links lead to the file itself
            QList<QByteArray> texts{readFile(out.path).value_or(QByteArray())};
            for (const QString &file : dropIns(out.name))
                texts.append(readFile(file).value_or(QByteArray()));
            out.install = parseInstall(out.name, texts);
            return out;
        }
        out.isAlias = out.isAlias || isMadeByEnabling(path);
        QString next = baseName(target);
        if (unitfile::nameKind(next) == NameKind::Template &&
            unitfile::nameKind(out.name) == NameKind::Instance)
            next = unitfile::instanceOf(next, unitfile::nameInstance(out.name));
        path = next == out.name ? target : QString();
        out.name = next;
    }
    return missing(given);
}

Result<UnitFiles::Found> UnitFiles::discoverToEnable(const QString &given) const
{
    if (const auto valid = checkNames({baseName(given)}); !valid)
        return fail(valid.error());
    auto out = discover(given);
    if (out && out->isMasked)
        return fail(error::unitMasked, QStringLiteral("Unit file %1 is masked.").arg(out->path));
    if (out && out->isAlias)
        return fail(
            error::unitLinked,
            QStringLiteral("Refusing to operate on alias name or linked unit file: %1").arg(given));
    return out;
}

Result<void> UnitFiles::linkUnit(const Found &unit, const Linking &how, Enabled &out) const
{
    const auto link = [&](const QString &place, bool force) {
        return makeLink(how.folder + QLatin1Char('/') + place, unit.path, force, out.changes);
    };
    if (!isInSearch(unit.path)) {
        if (auto done = link(unit.name, how.force); !done)
            return done;
    }
    const InstallLinks links = linksFor(unit.name, unit.install);
    std::optional<Error> trouble = links.refusedAlias;
    const auto make = [&](const QString &place, bool force) {
        if (const auto made = link(place, force); !made && !trouble)
            trouble = made.error();
    };
    for (const QString &place : links.aliases)
        make(place, how.force);
    if (!trouble && !how.isPreset)
        trouble = links.refusedTarget;
    for (const QString &place : links.dependencies)
        make(place, true);
    out.carriesInstallInfo |= !links.aliases.isEmpty() || !links.dependencies.isEmpty();
    return trouble ? Result<void>(fail(*trouble)) : Result<void>();
}

/// With what they name in Also=, as far as that is there.
Result<UnitFiles::Enabled> UnitFiles::enable(QList<Found> units, const Linking &how) const
{
    Enabled out;
    std::optional<Error> trouble;
    QSet<QString> seen;
    while (!units.isEmpty()) {
        const Found unit = units.takeFirst();
        if (seen.contains(unit.name))
            continue;
        seen.insert(unit.name);
        if (const auto done = linkUnit(unit, how, out); !done && !trouble)
            trouble = done.error();
        for (const QString &also : unit.install.also) {
            const QString name = expandInstall(also, unit.name).value_or(also);
            const auto other = discover(name);
            if (other && !other->isMasked && !other->isAlias)
                units.append(*other);
            else if (other && other->isMasked)
                out.changes.append({QStringLiteral("masked"), other->path, {}});
            else
                out.changes.append({QStringLiteral("auxiliary unit failed"), name, {}});
        }
    }
    if (trouble)
        return fail(*trouble);
    return out;
}

Result<UnitFiles::Enabled>
UnitFiles::enable(const QStringList &names, bool runtime, bool force) const
{
    QList<Found> units;
    for (const QString &name : names) {
        const auto found = discoverToEnable(name);
        if (!found)
            return fail(found.error());
        units.append(*found);
    }
    return enable(units, Linking{folder(runtime), force});
}

UnitFiles::Changes UnitFiles::disable(const QStringList &names, bool runtime) const
{
    QStringList todo;
    for (const QString &name : names)
        todo.append(baseName(name));
    const QStringList asked = todo;
    QSet<QString> seen;
    QSet<QString> marked;
    std::optional<Error> trouble;
    while (!todo.isEmpty()) {
        const QString name = todo.takeFirst();
        if (seen.contains(name))
            continue;
        seen.insert(name);
        const auto found = discover(name);
        if (found && found->isMasked)
            continue;
        marked.insert(found ? found->name : name); // the links of a file that is gone, too
        if (!found && asked.contains(name))
            trouble = found.error();
        for (const QString &also : found ? found->install.also : QStringList())
            todo.append(expandInstall(also, found->name).value_or(also));
    }
    const QList<FileChange> changes = removeMarked(folder(runtime), marked);
    if (trouble && changes.isEmpty())
        return fail(*trouble);
    return changes;
}

Result<UnitFiles::Enabled>
UnitFiles::reenable(const QStringList &names, bool runtime, bool force) const
{
    // A linked unit loses its own link on the way, and an alias what it leads by.
    QStringList again;
    for (const QString &name : names) {
        const auto found = discover(baseName(name));
        again.append(!found ? name : isInSearch(found->path) ? found->name : found->path);
    }
    const auto gone = disable(names, runtime);
    if (!gone)
        return fail(gone.error());
    auto out = enable(again, runtime, force);
    if (out)
        out->changes = *gone + out->changes;
    return out;
}

Presets UnitFiles::presets() const
{
    QStringList folders;
    for (const QString &dir : m_folders.search)
        folders.append(dir + QStringLiteral("-preset")); // beside /etc/systemd/system ...
    return Presets::read(folders);
}

/// What is to be enabled goes to `on`, the names of what is not to `off`.
Result<void> UnitFiles::sortByPreset(
    const QString &name, const Presets &presets, QList<Found> &on, QSet<QString> &off) const
{
    const auto found = discover(name);
    if (!found)
        return fail(found.error());
    if (found->name != name)
        return {}; // another name of a unit: its own counts
    const auto wanted = presets.wanted(name);
    if (!wanted) {
        if (!found->isMasked)
            off.insert(name);
        return {};
    }
    for (const QString &unit : *wanted) {
        const auto ready = discoverToEnable(unit);
        if (!ready)
            return fail(ready.error());
        on.append(*ready);
    }
    return {};
}

Result<UnitFiles::Enabled>
UnitFiles::preset(const QStringList &names, PresetMode mode, bool runtime, bool force) const
{
    const Presets all = presets();
    QList<Found> on;
    QSet<QString> off;
    for (const QString &name : names) {
        if (const auto sorted = sortByPreset(name, all, on, off); !sorted)
            return fail(sorted.error());
    }
    return applyPresets(on, off, mode, Linking{folder(runtime), force, true});
}

UnitFiles::Changes UnitFiles::presetAll(PresetMode mode, bool runtime, bool force) const
{
    const Presets all = presets();
    QList<Found> on;
    QSet<QString> off;
    for (const QString &name : fileNames())
        (void)sortByPreset(name, all, on, off); // what is masked or broken stays as it is
    const auto done = applyPresets(on, off, mode, Linking{folder(runtime), force, true});
    if (!done)
        return fail(done.error());
    return done->changes;
}

Result<UnitFiles::Enabled> UnitFiles::applyPresets(
    const QList<Found> &on, const QSet<QString> &off, PresetMode mode, const Linking &how) const
{
    QList<FileChange> gone;
    if (mode != PresetMode::EnableOnly)
        gone = removeMarked(how.folder, off); // not what they name in Also=
    Result<Enabled> out = Enabled();
    if (mode != PresetMode::DisableOnly)
        out = enable(on, how);
    if (out)
        out->changes = gone + out->changes;
    return out;
}

UnitFiles::Changes UnitFiles::addDependency(
    const QStringList &names, const QString &target, const QString &kind, bool runtime,
    bool force) const
{
    if (kind != u"Wants" && kind != u"Requires")
        return fail(error::invalidArgs, QStringLiteral("Invalid dependency type %1").arg(kind));
    const auto known = discover(target);
    if (known && known->isMasked)
        return fail(error::unitMasked, QStringLiteral("Unit file %1 is masked.").arg(target));
    // Some targets are the engine's own, without a file.
    const QStringList targets{known ? known->name : target};
    QList<Found> units;
    for (const QString &name : names) {
        auto found = discover(name);
        if (found && found->isMasked)
            return fail(error::unitMasked, QStringLiteral("Unit file %1 is masked.").arg(name));
        if (!found)
            return fail(found.error());
        found->install = InstallSection();
        (kind == u"Wants" ? found->install.wantedBy : found->install.requiredBy) = targets;
        units.append(*found);
    }
    auto done = enable(units, Linking{folder(runtime), force});
    if (!done)
        return fail(done.error());
    return done->changes;
}

UnitFiles::Changes UnitFiles::link(const QStringList &paths, bool runtime, bool force) const
{
    QList<FileChange> changes;
    for (const QString &given : paths) {
        const QString path = QDir::cleanPath(given);
        if (!path.startsWith(QLatin1Char('/')))
            return fail(error::invalidArgs, QStringLiteral("Path %1 is not absolute.").arg(path));
        const QString name = baseName(path);
        if (!unitfile::isValidName(name))
            return fail(
                error::badUnitSetting,
                QStringLiteral("\"%1\" is not a valid unit name.").arg(path));
        if (!QFileInfo(path).isFile())
            return missing(path);
        if (isInSearch(path))
            continue;
        const QString place = folder(runtime) + QLatin1Char('/') + name;
        if (auto done = makeLink(place, path, force, changes); !done)
            return fail(done.error());
    }
    return changes;
}

UnitFiles::Changes UnitFiles::mask(const QStringList &names, bool runtime, bool force) const
{
    if (const auto valid = checkNames(names); !valid)
        return fail(valid.error());
    QList<FileChange> changes;
    for (const QString &name : names) {
        const QString place = folder(runtime) + QLatin1Char('/') + name;
        if (auto done = makeLink(place, QStringLiteral("/dev/null"), force, changes); !done)
            return fail(done.error());
    }
    return changes;
}

UnitFiles::Changes UnitFiles::unmask(const QStringList &names, bool runtime) const
{
    if (const auto valid = checkNames(names); !valid)
        return fail(valid.error());
    QList<FileChange> changes;
    for (const QString &name : names) {
        const QString path = folder(runtime) + QLatin1Char('/') + name;
        if (isMask(path))
            removePath(path, changes);
    }
    return changes;
}

UnitFiles::Changes UnitFiles::revert(const QStringList &names) const
{
    if (const auto valid = checkNames(names); !valid)
        return fail(valid.error());
    QList<FileChange> changes;
    for (const QString &name : names) {
        QStringList own;
        bool vendor = false;
        for (const QString &dir : m_folders.control + m_folders.search) {
            const bool ours = m_folders.control.contains(dir) || dir == m_folders.persistent ||
                              dir == m_folders.runtime;
            const QString path = dir + QLatin1Char('/') + name;
            if (ours && isThere(path))
                own.append(path);
            vendor |= !ours && isThere(path);
            QDir dropIns(path + QStringLiteral(".d"));
            if (!ours || !dropIns.exists())
                continue;
            for (const QFileInfo &file : dropIns.entryInfoList({QStringLiteral("*.conf")}))
                removePath(file.filePath(), changes);
            QDir().rmdir(dropIns.path());
        }
        for (const QString &path : vendor ? own : QStringList())
            removePath(path, changes);
    }
    return changes;
}

Result<QString> UnitFiles::defaultTarget() const
{
    const QString path = find(QStringLiteral("default.target"));
    if (path.isEmpty())
        return missing(QStringLiteral("default.target"));
    const QString target = linkTarget(path);
    return target.isEmpty() ? QStringLiteral("default.target") : baseName(target);
}

UnitFiles::Changes UnitFiles::setDefaultTarget(const QString &name, bool force) const
{
    const QString link = QStringLiteral("default.target");
    if (name == link || !name.endsWith(QLatin1String(".target")))
        return fail(error::invalidArgs, QStringLiteral("Invalid argument"));
    const auto found = discoverToEnable(name);
    if (!found)
        return fail(found.error());
    QList<FileChange> changes;
    const QString place = m_folders.persistent + QLatin1Char('/') + link;
    if (const auto done = makeLink(place, found->path, force, changes); !done)
        return fail(done.error());
    return changes;
}

} // namespace qd::units::bus
