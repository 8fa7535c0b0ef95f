// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/cgroups/cpu_sets.h"

#include "shared/formats/unitfile/resource_values.h"

#include "shared/os/files.h"
#include <QDir>
#include <QFile>
#include <algorithm>
#include <array>
#include <cerrno>

namespace qd::units {

namespace {

const std::array<QString, 2> kFiles{QStringLiteral("cpuset.cpus"), QStringLiteral("cpuset.mems")};

QString fileIn(const QString &folder, const QString &name)
{
    return folder + QLatin1Char('/') + name;
}

QString above(const QString &folder)
{
    return folder.section(QLatin1Char('/'), 0, -2);
}

QList<int> read(const QString &path)
{
    const QString text = QString::fromLatin1(readOrEmpty(path)).trimmed();
    return unitfile::parseCpuList(text).value_or(QList<int>());
}

int write(const QString &path, const QList<int> &numbers)
{
    return writeKernelFile(path, unitfile::cpuListText(numbers, u',').toLatin1()) ? 0 : errno;
}

QList<int> both(QList<int> some, const QList<int> &others)
{
    some += others;
    std::sort(some.begin(), some.end());
    some.erase(std::unique(some.begin(), some.end()), some.end());
    return some;
}

} // namespace

void CpuSets::fill(const QString &folder)
{
    for (const QString &file : kFiles)
        filled(folder, file);
}

/// What a group has; one that has nothing yet gets it, as do those above it.
QList<int> CpuSets::filled(const QString &folder, const QString &file)
{
    const QString path = fileIn(folder, file);
    QList<int> has = read(path);
    if (!has.isEmpty() || !QFile::exists(path))
        return has;
    has = among(folder, file, filled(above(folder), file));
    (void)write(path, has); // who cannot enter says so
    return has;
}

QList<int> CpuSets::among(const QString &folder, const QString &file, const QList<int> &above) const
{
    QList<int> out = m_asked.value(fileIn(folder, file));
    out.removeIf([&above](int number) { return !above.contains(number); });
    return out.isEmpty() ? above : out;
}

int CpuSets::limit(const QString &folder, const QString &file, const QList<int> &asked)
{
    m_asked.insert(fileIn(folder, file), asked);
    return spread(folder, file, filled(above(folder), file));
}

/// At no moment one below may have more: so a group has old and new ones until all below it have
/// changed.
int CpuSets::spread(const QString &folder, const QString &file, const QList<int> &above)
{
    const QString path = fileIn(folder, file);
    const QList<int> before = read(path);
    const QList<int> wanted = among(folder, file, above);
    if (before == wanted)
        return 0;
    int error = write(path, both(before, wanted));
    const QStringList below = QDir(folder).entryList(QDir::Dirs | QDir::NoDotAndDotDot);
    for (const QString &name : below) {
        const int other = spread(fileIn(folder, name), file, wanted);
        error = error != 0 ? error : other;
    }
    const int last = write(path, wanted);
    return error != 0 ? error : last;
}

void CpuSets::forget(const QString &folder)
{
    for (const QString &file : kFiles)
        m_asked.remove(fileIn(folder, file));
}

} // namespace qd::units
