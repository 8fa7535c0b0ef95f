// SPDX-License-Identifier: GPL-3.0-or-later
// SetUnitProperties: systemctl set-property. What is set holds at once, and is written as drop-ins.
#include "agent/units/bus/errors.h"
#include "agent/units/bus/methods.h"
#include "agent/units/bus/object_path.h"
#include "agent/units/bus/resource_settings.h"
#include "agent/units/engine/options/resource_options.h"
#include "shared/formats/unitfile/unit_name.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QDir>

namespace qd::units::bus {

namespace {

/// The lines of one option, and the section where they stand.
struct Change {
    QString section;
    QString option;
    QStringList values;
};

Result<Change> changeOf(const Unit &unit, const Setting &setting)
{
    if (setting.name == u"Description") {
        const QString text = setting.value.toString().simplified();
        if (text.endsWith(u'\\'))
            return error::cannotSet(setting.name);
        return Change{
            QStringLiteral("Unit"),
            setting.name,
            {QString(text).replace(u'%', QStringLiteral("%%"))}};
    }
    const QString type = unitfile::nameType(unit.id);
    const bool hasGroup = unit.type == UnitType::Slice || !unit.slice.isEmpty();
    const auto lines = resourceLines(setting);
    if (!lines || !hasGroup || !isLive(setting.name))
        return error::cannotSet(setting.name);
    Change out{type.left(1).toUpper() + type.mid(1), lines->first().option, {}};
    for (const SettingLine &line : *lines)
        out.values.append(line.value);
    return out;
}

/// An option has one drop-in, so a change that adds to a list must repeat the earlier entries.
Change withEarlierEntries(Change change, const Unit &unit, const QList<Change> &earlier)
{
    const auto entries = entriesOf(unit.resources, change.option);
    if (!entries || change.values.first().isEmpty())
        return change;
    QStringList values = QStringList{QString()} + *entries;
    for (const Change &other : earlier) {
        if (other.option == change.option)
            values = other.values;
    }
    change.values = values + change.values;
    change.values.removeDuplicates();
    return change;
}

QByteArray textOf(const Change &change)
{
    QByteArray out = "# This is a drop-in unit file extension, created via \"systemctl "
                     "set-property\"\n# or an equivalent operation. Do not edit.\n";
    out += '[' + change.section.toUtf8() + "]\n";
    for (const QString &value : change.values)
        out += (change.option + u'=' + value).toUtf8() + '\n';
    return out;
}

QString folderOf(const Context &context, const Unit &unit, bool runtime)
{
    // A transient unit is gone with its files.
    const QString top = unit.transient ? context.transientFolder
                        : runtime      ? context.runtimeControl
                                       : context.persistentControl;
    return top.isEmpty() ? QString() : top + u'/' + unit.id + QStringLiteral(".d");
}

Result<QString> writeDropIn(const QString &folder, const Change &change)
{
    const QString path = folder + QStringLiteral("/50-") + change.option + QStringLiteral(".conf");
    QDir().mkpath(folder);
    if (const auto saved = replaceFile(path, textOf(change)); !saved)
        return fail(error::failed, uncapitalized(saved.error()).text());
    return path;
}

/// All or nothing: what cannot be set is found before anything is.
Result<void>
setProperties(Context &context, const QString &name, bool runtime, const QList<Setting> &settings)
{
    const auto loaded = context.manager.load(name);
    if (!loaded)
        return fail(onBus(loaded.error()));
    const Unit &unit = **loaded;
    if (unit.load != LoadState::Loaded)
        return fail(onBus(unit.loadError));
    QList<Change> changes;
    for (const Setting &setting : settings) {
        const auto change = changeOf(unit, setting);
        if (!change)
            return fail(change.error());
        changes.append(withEarlierEntries(*change, unit, changes));
    }
    const QString folder = folderOf(context, unit, runtime);
    if (folder.isEmpty())
        return fail(
            error::notSupported, QStringLiteral("No directory for drop-ins is configured."));
    QList<unitfile::Option> options;
    QStringList files;
    for (const Change &change : std::as_const(changes)) {
        const auto file = writeDropIn(folder, change);
        if (!file)
            return fail(file.error());
        files.append(*file);
        for (const QString &value : change.values) {
            unitfile::Option option;
            option.section = change.section;
            option.name = change.option;
            option.value = value;
            options.append(option);
        }
    }
    return context.manager.setOptions(unit.id, options, files);
}

} // namespace

Methods propertyMethods(Context &context)
{
    Methods out;
    out.insert(
        QStringLiteral("SetUnitProperties"),
        {"sba(sv)", "", [&context](const Call &call) {
             finish(
                 call,
                 setProperties(context, call.text(0), call.flag(1), call.as<QList<Setting>>(2)));
         }});
    return out;
}

Methods ownPropertyMethods(Context &context)
{
    Methods out;
    out.insert(
        QStringLiteral("SetProperties"),
        {"ba(sv)", "", [&context](const Call &call) {
             finish(
                 call, setProperties(
                           context, unitOfPath(call.path()).value_or(QString()), call.flag(0),
                           call.as<QList<Setting>>(1)));
         }});
    return out;
}

} // namespace qd::units::bus
