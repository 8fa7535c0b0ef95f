// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/unit_folders.h"

#include "agent/units/driver/read_file.h"
#include "shared/formats/unitfile/text_limits.h"
#include "shared/formats/unitfile/unit_name.h"

#include <QCryptographicHash>
#include <QDateTime>
#include <QDir>
#include <QFileInfo>
#include <QMap>
#include <glob.h>

namespace qd::units {

namespace {

constexpr int kMostAliases = 10;
const QString kNull = QStringLiteral("/dev/null");

/// A link to /dev/null, or an empty file.
bool isMask(const QFileInfo &info)
{
    if (info.isSymLink())
        return info.symLinkTarget() == kNull || info.canonicalFilePath() == kNull;
    return info.isFile() && info.size() == 0;
}

/// The names whose `.d` folders apply to a unit, the most special first: `a-b@c.service`,
/// `a-b@.service`, `a-.service`, the same for each of its other names, `service`.
QStringList dropInNames(const QStringList &names)
{
    QStringList out;
    const QString type = unitfile::nameType(names.first());
    for (const QString &name : names) {
        out.append(name);
        if (const QString templateName = unitfile::templateOf(name); !templateName.isEmpty())
            out.append(templateName);
        const QString prefix = unitfile::namePrefix(name);
        for (qsizetype dash = prefix.lastIndexOf(QLatin1Char('-')); dash > 0;
             dash = prefix.lastIndexOf(QLatin1Char('-'), dash - 1))
            out.append(prefix.left(dash + 1) + QLatin1Char('.') + type);
    }
    out.append(type);
    return out;
}

void addStamp(QCryptographicHash &hash, const QString &path)
{
    const QFileInfo info(path);
    hash.addData(path.toUtf8());
    hash.addData(QByteArray::number(info.lastModified().toMSecsSinceEpoch()));
    hash.addData(QByteArray::number(info.size()));
    hash.addData(info.symLinkTarget().toUtf8());
}

} // namespace

UnitFolders::UnitFolders(QStringList folders)
    : m_folders(std::move(folders))
{
}

bool UnitFolders::isInFolders(const QString &path) const
{
    return m_folders.contains(path.section(QLatin1Char('/'), 0, -2));
}

UnitFolders::Place UnitFolders::locateFile(const QString &name, int depth) const
{
    for (const QString &folder : m_folders) {
        if (!m_names.has(folder, name))
            continue;
        const QFileInfo info(folder + QLatin1Char('/') + name);
        if (!info.isSymLink() && !info.isFile())
            continue;
        Place place{info.filePath(), name, isMask(info)};
        if (place.masked || !info.isSymLink())
            return place;
        const QString target = QDir::cleanPath(info.symLinkTarget());
        QString id = baseName(target);
        if (!isInFolders(target))
            place.origin = target; // linked: a file of its own that is kept elsewhere
        if (id == name || !isInFolders(target) || depth == kMostAliases)
            return place;
        if (unitfile::nameKind(id) == unitfile::NameKind::Template &&
            unitfile::nameKind(name) == unitfile::NameKind::Instance)
            id = unitfile::templateOf(name) == id
                     ? name
                     : unitfile::instanceOf(id, unitfile::nameInstance(name));
        if (id == name)
            return place; // an instance that enabling has linked to its template
        return locate(id, depth + 1);
    }
    return {};
}

UnitFolders::Place UnitFolders::locate(const QString &name, int depth) const
{
    Place place = locateFile(name, depth);
    if (!place.path.isEmpty() || unitfile::nameKind(name) != unitfile::NameKind::Instance)
        return place.path.isEmpty() ? Place{{}, name, false} : place;
    const QString templateName = unitfile::templateOf(name);
    place = locateFile(templateName, depth);
    // What holds for the template, an alias as well, holds for its instance.
    const QString id = place.id.isEmpty() ? templateName : place.id;
    place.id = unitfile::instanceOf(id, unitfile::nameInstance(name));
    return place;
}

/// What a unit is called: its own name first, then those of the links that lead to it.
QStringList UnitFolders::namesOf(const QString &id) const
{
    QStringList out{id};
    const QString type = unitfile::nameType(id);
    for (qsizetype i = 0; i < out.size(); ++i) { // a link may lead to a link
        for (const QString &folder : m_folders) {
            const QStringList links = m_names.linksTo(folder, out.at(i));
            for (const QString &name : links) {
                if (!out.contains(name) && unitfile::nameType(name) == type &&
                    locate(name).id == id)
                    out.append(name);
            }
        }
    }
    return out;
}

QStringList UnitFolders::dropInPaths(const QStringList &names) const
{
    QMap<QString, QString> byName; // one file a name: the first that is found
    for (const QString &name : dropInNames(names)) {
        const QString below = name + QStringLiteral(".d");
        for (const QString &folder : m_folders) {
            if (!m_names.has(folder, below))
                continue;
            const QDir dir(folder + QLatin1Char('/') + below);
            const QStringList files =
                dir.entryList({QStringLiteral("*.conf")}, QDir::Files | QDir::System);
            for (const QString &file : files) {
                if (!byName.contains(file))
                    byName.insert(file, dir.filePath(file));
            }
        }
    }
    QStringList out;
    for (const QString &path : std::as_const(byName)) {
        if (!isMask(QFileInfo(path)))
            out.append(path);
    }
    return out;
}

QStringList UnitFolders::linkedNames(const QStringList &names, const QString &suffix) const
{
    const QString &id = names.first();
    QStringList owners = names;
    if (const QString templateName = unitfile::templateOf(id); !templateName.isEmpty())
        owners.append(templateName);
    QMap<QString, bool> masked;
    for (const QString &owner : std::as_const(owners)) {
        for (const QString &folder : m_folders) {
            if (!m_names.has(folder, owner + suffix))
                continue;
            const QDir dir(folder + QLatin1Char('/') + owner + suffix);
            const QFileInfoList entries =
                dir.entryInfoList(QDir::Files | QDir::System | QDir::NoDotAndDotDot);
            for (const QFileInfo &entry : entries) {
                if (!masked.contains(entry.fileName()))
                    masked.insert(
                        entry.fileName(), entry.isSymLink() && entry.symLinkTarget() == kNull);
            }
        }
    }
    QStringList out;
    for (auto it = masked.begin(); it != masked.end(); ++it) {
        QString name = it.key();
        if (unitfile::nameKind(name) == unitfile::NameKind::Template)
            name = unitfile::instanceOf(name, unitfile::nameInstance(id));
        if (!it.value() && unitfile::isValidName(name))
            out.append(name);
    }
    return out;
}

FoundUnit UnitFolders::find(const QString &name) const
{
    FoundUnit out;
    m_names.look(m_folders);
    const Place place = locate(name);
    const QStringList names = namesOf(place.id);
    const QStringList dropIns = dropInPaths(names);
    out.id = place.id;
    out.aliases = names.mid(1);
    out.stamp = stampOf(place, dropIns);
    out.fragment.path = place.path;
    out.origin = place.origin;
    if (place.masked) {
        out.state = FoundUnit::Masked;
        return out;
    }
    out.wants = linkedNames(names, QStringLiteral(".wants"));
    out.requirements = linkedNames(names, QStringLiteral(".requires"));
    for (const QString &path : dropIns) {
        const auto text = readFile(path);
        if (text) {
            out.dropIns.append({path, *text});
        } else if (QFileInfo(path).size() > unitfile::kMaxFileBytes) {
            out.state = FoundUnit::Unreadable;
            out.error = text.error().message;
            return out;
        }
    }
    if (place.path.isEmpty())
        return out;
    const auto text = readFile(place.path);
    if (!text) {
        // A link to a file that is gone is as good as no unit.
        out.state =
            text.error().code == code::notFound ? FoundUnit::Missing : FoundUnit::Unreadable;
        out.error = text.error().message;
        return out;
    }
    out.state = FoundUnit::Present;
    out.fragment.text = *text;
    return out;
}

QByteArray UnitFolders::stamp(const QString &name) const
{
    m_names.look(m_folders);
    const Place place = locate(name);
    return stampOf(place, dropInPaths(namesOf(place.id)));
}

QByteArray UnitFolders::stampOf(const Place &place, const QStringList &dropIns)
{
    QCryptographicHash hash(QCryptographicHash::Sha1);
    addStamp(hash, place.path);
    for (const QString &path : dropIns)
        addStamp(hash, path);
    return hash.result();
}

Result<QByteArray> UnitFolders::read(const QString &path) const
{
    return readFile(path);
}

QStringList UnitFolders::fitting(const QString &pattern) const
{
    QStringList out;
    glob_t found{};
    if (glob(QFile::encodeName(pattern).constData(), GLOB_NOCHECK, nullptr, &found) == 0) {
        for (size_t i = 0; i < found.gl_pathc; ++i)
            out.append(QFile::decodeName(found.gl_pathv[i]));
    }
    globfree(&found);
    return out.isEmpty() ? QStringList{pattern} : out;
}

QString baseName(const QString &path)
{
    return path.section(QLatin1Char('/'), -1);
}

} // namespace qd::units
