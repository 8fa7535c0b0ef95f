// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/bus/presets.h"

#include "agent/units/driver/read_file.h"
#include "shared/formats/unitfile/unit_name.h"

#include <QDir>
#include <QMap>
#include <fnmatch.h>

namespace qd::units::bus {

namespace {

using unitfile::NameKind;

bool fits(const QString &pattern, const QString &unit)
{
    return fnmatch(pattern.toUtf8().constData(), unit.toUtf8().constData(), FNM_NOESCAPE) == 0;
}

} // namespace

Presets Presets::read(const QStringList &folders)
{
    QMap<QString, QString> files;
    for (const QString &folder : folders) {
        const QDir dir(folder);
        const QStringList names =
            dir.entryList({QStringLiteral("*.preset")}, QDir::Files | QDir::System);
        for (const QString &name : names) {
            if (!files.contains(name))
                files.insert(name, dir.filePath(name));
        }
    }
    Presets out;
    for (const QString &path : std::as_const(files))
        out.add(QString::fromUtf8(readFile(path).value_or(QByteArray())));
    return out;
}

void Presets::add(const QString &text)
{
    for (const QString &line : text.split(u'\n')) {
        QStringList words = line.simplified().split(u' ');
        if (words.size() < 2 || words[0].startsWith(u'#') || words[0].startsWith(u';'))
            continue;
        const QString verb = words.takeFirst();
        const QString pattern = words.takeFirst();
        // Instances are those of a template, and only of one that is enabled.
        const bool isTemplate = unitfile::nameKind(pattern) == NameKind::Template;
        if (verb == u"enable" && (words.isEmpty() || isTemplate))
            m_rules.append({true, pattern, words});
        else if (verb == u"disable" && words.isEmpty())
            m_rules.append({false, pattern, {}});
    }
}

std::optional<QStringList> Presets::wanted(const QString &unit) const
{
    const bool isTemplate = unitfile::nameKind(unit) == NameKind::Template;
    for (const Rule &rule : m_rules) {
        if (!rule.instances.isEmpty() && rule.pattern == unitfile::templateOf(unit)) {
            QStringList instances;
            for (const QString &instance : rule.instances)
                instances.append(unitfile::instanceOf(unit, instance));
            if (isTemplate)
                return instances;
            if (instances.contains(unit))
                return QStringList{unit};
        }
        if (fits(rule.pattern, unit))
            return rule.enable ? std::optional(QStringList{unit}) : std::nullopt;
    }
    return QStringList{unit};
}

} // namespace qd::units::bus
