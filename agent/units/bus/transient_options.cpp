// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/bus/transient_options.h"

#include "agent/units/bus/errors.h"
#include "agent/units/bus/resource_settings.h"
#include "agent/units/engine/options/option_setters.h"
#include "agent/units/engine/own_folders.h"
#include "agent/units/engine/sandbox.h"
#include "shared/formats/unitfile/check.h"
#include "shared/formats/unitfile/cpu_bits.h"
#include "shared/formats/unitfile/known_keys.h"
#include "shared/formats/unitfile/process_flags.h"
#include "shared/formats/unitfile/resource_values.h"
#include "shared/formats/unitfile/unit_name.h"

#include <QMap>
#include <cstring>
#include <functional>
#include <sys/mount.h>

namespace qd::units::bus {

namespace {

using Values = std::optional<QStringList>; ///< a line each; nothing for a value of another type
constexpr int kOctal = 8;

/// A percent sign is not a specifier here; a line break would begin an option of its own, and a
/// backslash at the end would take the next one in.
std::optional<QString> literal(const QString &value)
{
    if (value.contains(u'\n') || value.contains(u'\r') || value.endsWith(u'\\'))
        return std::nullopt;
    return QString(value).replace(u'%', QStringLiteral("%%"));
}

bool isPlain(QChar c)
{
    static const QString marks = QStringLiteral("_./:@=,+-$");
    return (c.unicode() < 128 && c.isLetterOrNumber()) || marks.contains(c);
}

/// One word that systemd's quoting gives back as it is.
QString quoted(const QString &word)
{
    if (!word.isEmpty() && std::all_of(word.begin(), word.end(), isPlain))
        return word;
    QString out = QStringLiteral("\"");
    for (const QChar c : word) {
        if (c == u'"' || c == u'\\')
            out += u'\\';
        if (c.unicode() < 32 || c.unicode() == 127)
            out += QStringLiteral("\\x%1").arg(c.unicode(), 2, 16, QLatin1Char('0'));
        else
            out += c;
    }
    return out.replace(u'%', QStringLiteral("%%")) + u'"';
}

QStringList lines(const QStringList &words)
{
    QStringList out;
    for (const QString &word : words)
        out.append(quoted(word));
    return out;
}

QString toSpan(qulonglong us)
{
    return us == ~0ULL ? QStringLiteral("infinity") : QString::number(us) + QStringLiteral("us");
}

/// Takes an array of structs apart; false when the value is none of this type.
bool eachStruct(
    const QVariant &value, const char *signature,
    const std::function<void(const QDBusArgument &)> &take)
{
    if (value.userType() != qMetaTypeId<QDBusArgument>())
        return false;
    const auto in = value.value<QDBusArgument>();
    if (in.currentSignature() != QLatin1String(signature))
        return false;
    in.beginArray();
    while (!in.atEnd()) {
        in.beginStructure();
        take(in);
        in.endStructure();
    }
    in.endArray();
    return true;
}

/// ExecStart= and its like: the flags are the prefixes of the first word.
QString commandLine(const QString &path, const QStringList &argv, const QStringList &flags)
{
    static const QMap<QString, QString> prefixes{
        {QStringLiteral("ignore-failure"), QStringLiteral("-")},
        {QStringLiteral("no-env-expand"), QStringLiteral(":")},
        {QStringLiteral("privileged"), QStringLiteral("+")},
        {QStringLiteral("no-setuid"), QStringLiteral("!")},
        {QStringLiteral("ambient"), QStringLiteral("!!")}};
    const bool ownName = argv.value(0) != path;
    QString first = ownName ? QStringLiteral("@") : QString();
    for (const QString &flag : flags)
        first += prefixes.value(flag);
    QStringList words{quoted(first + path)};
    words += lines(argv.mid(ownName ? 0 : 1));
    return words.join(u' ');
}

Values commands(const QVariant &value)
{
    QStringList out;
    const bool plain = eachStruct(value, "a(sasb)", [&out](const QDBusArgument &in) {
        QString path;
        QStringList argv;
        bool ignore = false;
        in >> path >> argv >> ignore;
        const QStringList flags =
            ignore ? QStringList{QStringLiteral("ignore-failure")} : QStringList();
        out.append(commandLine(path, argv, flags));
    });
    const bool extended = !plain && eachStruct(value, "a(sasas)", [&out](const QDBusArgument &in) {
        QString path;
        QStringList argv, flags;
        in >> path >> argv >> flags;
        out.append(commandLine(path, argv, flags));
    });
    return plain || extended ? Values(out) : std::nullopt;
}

Values exitSet(const QVariant &value)
{
    if (value.userType() != qMetaTypeId<QDBusArgument>() ||
        value.value<QDBusArgument>().currentSignature() != u"(aiai)")
        return std::nullopt;
    const auto set = qdbus_cast<ExitSet>(value);
    QStringList out;
    for (const int status : set.statuses)
        out.append(QString::number(status));
    for (const int number : set.signalNumbers)
        out.append(QStringLiteral("SIG") + QLatin1String(sigabbrev_np(number)));
    return out;
}

/// What a plain value is as text.
Values plain(const QString &property, const QVariant &value)
{
    const bool isSpan = property.endsWith(u"USec");
    const bool isMode = property.endsWith(u"Mode") || property == u"UMask";
    std::optional<QString> text;
    switch (value.typeId()) {
    case QMetaType::Bool:
        text = value.toBool() ? QStringLiteral("yes") : QStringLiteral("no");
        break;
    case QMetaType::QString:
        text = literal(value.toString());
        break;
    case QMetaType::QStringList:
        return lines(value.toStringList());
    case QMetaType::UShort:
    case QMetaType::UInt:
        text = QString::number(value.toUInt(), isMode ? kOctal : 10);
        break;
    case QMetaType::Int:
    case QMetaType::LongLong:
        text = value.toString();
        break;
    case QMetaType::ULongLong:
        text =
            isSpan || value.toULongLong() == ~0ULL ? toSpan(value.toULongLong()) : value.toString();
        break;
    default:
        break;
    }
    return text ? Values(QStringList{*text}) : std::nullopt;
}

/// Builds the lines; each of an option that the engine acts on.
class Builder {
public:
    explicit Builder(const QString &unit)
        : m_unit(unit)
    {
        const QString type = unitfile::nameType(unit);
        m_section = type.left(1).toUpper() + type.mid(1);
    }

    /// False when there is no such option.
    bool add(const QString &name, const QString &value)
    {
        const QString unitSection = QStringLiteral("Unit");
        const QString &section = isActedOn(unitSection, name) ? unitSection : m_section;
        if (!isActedOn(section, name) || !unitfile::optionKind(section, name))
            return false;
        unitfile::Option option;
        option.section = section;
        option.name = name;
        option.value = value;
        m_options.append(option);
        const auto problem = unitfile::checkOption(m_unit, option);
        if (problem)
            m_wrong = QStringLiteral("Invalid %1 setting: %2").arg(name, value);
        return !problem;
    }
    bool add(const QString &name, const Values &values)
    {
        return values && std::all_of(values->begin(), values->end(), [&](const QString &value) {
                   return add(name, value);
               });
    }
    const QList<unitfile::Option> &options() const { return m_options; }
    /// Which value is none that the option can have; empty when all are in order.
    const QString &wrong() const { return m_wrong; }

private:
    QString m_unit;
    QString m_section;
    QString m_wrong;
    QList<unitfile::Option> m_options;
};

/// Base or kind, and value: OnCalendar=daily, PathExists=/x, ListenStream=80.
bool addNamed(Builder &builder, const QString &property, const QVariant &value)
{
    bool good = true;
    const auto pair = [&](const QDBusArgument &in) {
        QString name, text;
        in >> name >> text;
        const auto safe = literal(text);
        if (property == u"Listen")
            name = QStringLiteral("Listen") + name;
        good = good && safe && builder.add(name, *safe);
    };
    const auto span = [&](const QDBusArgument &in) {
        QString name;
        qulonglong us = 0;
        in >> name >> us;
        good = good &&
               builder.add(name.replace(QStringLiteral("USec"), QStringLiteral("Sec")), toSpan(us));
    };
    if (property == u"TimersMonotonic")
        return eachStruct(value, "a(st)", span) && good;
    return eachStruct(value, "a(ss)", pair) && good;
}

bool addConditions(Builder &builder, const QVariant &value)
{
    bool good = true;
    const bool taken = eachStruct(value, "a(sbbs)", [&](const QDBusArgument &in) {
        ConditionRow row;
        in >> row.type >> row.trigger >> row.negate >> row.parameter;
        const auto parameter = literal(row.parameter);
        const QString marks = (row.trigger ? QStringLiteral("|") : QString()) +
                              (row.negate ? QStringLiteral("!") : QString());
        good = good && parameter && builder.add(row.type, marks + *parameter);
    });
    return taken && good;
}

bool addEnvironmentFiles(Builder &builder, const QVariant &value)
{
    bool good = true;
    const bool taken = eachStruct(value, "a(sb)", [&](const QDBusArgument &in) {
        OptionalPath file;
        in >> file.path >> file.optional;
        const auto path = literal(file.path);
        good = good && path &&
               builder.add(
                   QStringLiteral("EnvironmentFile"),
                   (file.optional ? QStringLiteral("-") : QString()) + *path);
    });
    return taken && good;
}

/// Soft and hard limit are two properties and one option.
bool addLimit(Builder &builder, const Setting &setting, const QList<Setting> &all)
{
    const bool isSoft = setting.name.endsWith(u"Soft");
    const QString name = isSoft ? setting.name.chopped(4) : setting.name;
    const auto text = [](const QVariant &value) {
        return value.toULongLong() == ~0ULL ? QStringLiteral("infinity") : value.toString();
    };
    QString soft = text(setting.value);
    if (setting.value.typeId() != QMetaType::ULongLong)
        return false;
    for (const Setting &other : all) {
        if (isSoft && other.name == name)
            return true; // said there
        if (other.name == name + QStringLiteral("Soft"))
            soft = text(other.value);
    }
    return builder.add(name, soft + u':' + text(setting.value));
}

/// SystemCallFilter= and its like: words that are allowed, or after "~" forbidden.
bool addPermissions(Builder &builder, const Setting &setting)
{
    if (setting.value.userType() != qMetaTypeId<QDBusArgument>())
        return false;
    const auto in = setting.value.value<QDBusArgument>();
    if (in.currentSignature() != QLatin1String("(bas)"))
        return false;
    PermissionList list;
    in >> list;
    QStringList safe;
    for (const QString &name : std::as_const(list.names)) {
        const auto word = literal(name);
        if (!word || word->simplified() != *word || word->contains(u' '))
            return false;
        safe.append(*word);
    }
    if (safe.isEmpty() && list.allows && setting.name == u"RestrictAddressFamilies")
        safe.append(QStringLiteral("none"));
    return builder.add(
        setting.name, (list.allows ? QString() : QStringLiteral("~")) + safe.join(u' '));
}

bool isPermissionList(const QString &property)
{
    return property == u"SystemCallFilter" || property == u"SystemCallLog" ||
           property == u"RestrictAddressFamilies";
}

bool areFlags(const QString &property)
{
    return property == u"RestrictNamespaces" || property == u"CoredumpFilter" ||
           property == u"SecureBits";
}

/// What the kernel's flags stand for, a number on the bus.
bool addFlags(Builder &builder, const Setting &setting)
{
    const QVariant &value = setting.value;
    if (setting.name == u"SecureBits")
        return value.typeId() == QMetaType::Int &&
               builder.add(setting.name, unitfile::secureBitsText(value.toInt()));
    if (value.typeId() != QMetaType::ULongLong)
        return false;
    const quint64 flags = value.toULongLong();
    const bool isDump = setting.name == u"CoredumpFilter";
    return builder.add(
        setting.name,
        isDump ? QStringLiteral("0x") + QString::number(flags, 16) : namespacesText(flags));
}

/// A text with C's escapes, whatever is in it.
QString escapedBytes(const QByteArray &bytes)
{
    QString out;
    for (const char byte : bytes) {
        const bool isPlain =
            byte > ' ' && byte < 0x7f && byte != '\\' && byte != '"' && byte != '\'' && byte != '%';
        if (isPlain)
            out += QLatin1Char(byte);
        else
            out += QStringLiteral("\\x%1").arg(uint(uchar(byte)), 2, 16, QLatin1Char('0'));
    }
    return out;
}

/// What travels as bytes: data to read, processors, secrets. Nothing: the property is none of them.
std::optional<bool> addBytes(Builder &builder, const Setting &setting)
{
    const QVariant &value = setting.value;
    const bool isBytes = value.typeId() == QMetaType::QByteArray;
    if (setting.name == u"StandardInputData")
        return isBytes &&
               builder.add(setting.name, QString::fromLatin1(value.toByteArray().toBase64()));
    if (setting.name == u"CPUAffinity" || setting.name == u"NUMAMask")
        return isBytes &&
               builder.add(
                   setting.name, unitfile::cpuListText(unitfile::cpusOfBits(value.toByteArray())));
    bool good = true;
    if (setting.name == u"LoadCredential")
        return eachStruct(
                   value, "a(ss)",
                   [&](const QDBusArgument &in) {
                       Pair pair;
                       in >> pair.first >> pair.second;
                       const auto safe = literal(pair.first + u':' + pair.second);
                       good = good && safe && builder.add(setting.name, *safe);
                   }) &&
               good;
    if (setting.name == u"SetCredential")
        return eachStruct(
                   value, "a(say)",
                   [&](const QDBusArgument &in) {
                       NamedBytes one;
                       in >> one.name >> one.bytes;
                       const auto name = literal(one.name);
                       good = good && name &&
                              builder.add(setting.name, *name + u':' + escapedBytes(one.bytes));
                   }) &&
               good;
    return std::nullopt;
}

/// StandardOutput=file:/x and its like: each way to say where a stream leads is a property of its
/// own. Nothing: the property is none of them.
std::optional<bool> addStream(Builder &builder, const Setting &setting)
{
    static const QMap<QString, QString> ways{
        {QStringLiteral("File"), QStringLiteral("file:")},
        {QStringLiteral("FileToAppend"), QStringLiteral("append:")},
        {QStringLiteral("FileToTruncate"), QStringLiteral("truncate:")},
        {QStringLiteral("FileDescriptorName"), QStringLiteral("fd:")}};
    for (const char *name : {"StandardInput", "StandardOutput", "StandardError"}) {
        const QString stream = QLatin1String(name);
        const auto way = ways.constFind(setting.name.mid(stream.size()));
        if (!setting.name.startsWith(stream) || way == ways.constEnd())
            continue;
        const auto place = literal(setting.value.toString());
        return place && builder.add(stream, *way + *place);
    }
    return std::nullopt;
}

/// A set that is a number on the bus, in words. Nothing: it is none, or comes as a text.
std::optional<QString> wordsOfSet(const Setting &setting)
{
    static const QMap<quint64, QString> propagations{
        {MS_SHARED, QStringLiteral("shared")},
        {MS_SLAVE, QStringLiteral("slave")},
        {MS_PRIVATE, QStringLiteral("private")}};
    if (setting.value.typeId() != QMetaType::ULongLong)
        return std::nullopt;
    const quint64 bits = setting.value.toULongLong();
    if (setting.name == u"MountFlags")
        return propagations.value(bits);
    if (setting.name != u"CapabilityBoundingSet" && setting.name != u"AmbientCapabilities")
        return std::nullopt;
    QStringList names;
    for (int i = 0; i < kCapabilities; ++i) {
        if (((bits >> i) & 1) != 0)
            names.append(capabilityName(i));
    }
    return names.join(u' ');
}

/// BindPaths= and TemporaryFileSystem=. In a file a colon parts the words, so no path can have one.
bool addPlaces(Builder &builder, const Setting &setting)
{
    bool good = true;
    const auto add = [&](const QStringList &paths, const QString &before, const QString &after) {
        for (const QString &path : paths)
            good = good && path.startsWith(u'/') && !path.contains(u':');
        good = good && builder.add(setting.name, quoted(before + paths.join(u':') + after));
    };
    const auto bind = [&](const QDBusArgument &in) {
        BoundPath row;
        in >> row.source >> row.target >> row.optional >> row.flags;
        add({row.source, row.target}, row.optional ? QStringLiteral("-") : QString(),
            row.flags == 0 ? QStringLiteral(":norbind") : QString());
    };
    const auto memory = [&](const QDBusArgument &in) {
        Pair row;
        in >> row.first >> row.second;
        const QString options = row.second.isEmpty() ? QString() : QStringLiteral(":") + row.second;
        add({row.first}, QString(), options);
    };
    const bool taken = setting.name == u"TemporaryFileSystem"
                           ? eachStruct(setting.value, "a(ss)", memory)
                           : eachStruct(setting.value, "a(ssbt)", bind);
    return taken && good;
}

/// StateDirectory=name:link and its like.
bool addFolderLinks(Builder &builder, const Setting &setting)
{
    bool good = true;
    const QString option = setting.name.chopped(7);
    const bool taken = eachStruct(setting.value, "a(sst)", [&](const QDBusArgument &in) {
        FolderLinkRow row;
        in >> row.name >> row.link >> row.flags;
        for (const QString &name : {row.name, row.link})
            good = good && isFolderName(name) && !name.contains(u':');
        good = good && row.flags == 0 && builder.add(option, quoted(row.name + u':' + row.link));
    });
    return taken && good;
}

/// LogExtraFields=
Values logFields(const QVariant &value)
{
    if (value.value<QDBusArgument>().currentSignature() != u"aay")
        return std::nullopt;
    QStringList out;
    const auto fields = qdbus_cast<QList<QByteArray>>(value);
    for (const QByteArray &field : fields)
        out.append(quoted(QString::fromUtf8(field)));
    return out;
}

/// What has another form on the bus than in a file. Nothing: it is the same, or comes as a text.
std::optional<bool> addSandboxed(Builder &builder, const Setting &setting)
{
    const QString &property = setting.name;
    if (const auto text = wordsOfSet(setting))
        return builder.add(property, *text);
    if (setting.value.userType() != qMetaTypeId<QDBusArgument>())
        return addStream(builder, setting);
    if (property == u"BindPaths" || property == u"BindReadOnlyPaths" ||
        property == u"TemporaryFileSystem")
        return addPlaces(builder, setting);
    if (property.endsWith(u"DirectorySymlink"))
        return addFolderLinks(builder, setting);
    if (property == u"LogExtraFields")
        return builder.add(property, logFields(setting.value));
    return std::nullopt;
}

bool isLimit(const QString &property)
{
    return property.startsWith(u"Limit") && property.size() > 5 && property[5].isUpper();
}

bool addSetting(Builder &builder, const Setting &setting, const QList<Setting> &all)
{
    static const QStringList named{
        QStringLiteral("TimersMonotonic"), QStringLiteral("TimersCalendar"),
        QStringLiteral("Paths"), QStringLiteral("Listen")};
    const QString &property = setting.name;
    const QVariant &value = setting.value;
    if (const auto lines = resourceLines(setting))
        return std::all_of(lines->begin(), lines->end(), [&](const SettingLine &line) {
            return builder.add(line.option, line.value);
        });
    if (named.contains(property))
        return addNamed(builder, property, value);
    if (property == u"Conditions" || property == u"Asserts")
        return addConditions(builder, value);
    if (property == u"EnvironmentFiles")
        return addEnvironmentFiles(builder, value);
    if (const auto added = addBytes(builder, setting))
        return *added;
    if (const auto added = addSandboxed(builder, setting))
        return *added;
    if (isPermissionList(property))
        return addPermissions(builder, setting);
    if (property == u"CPUAffinityFromNUMA")
        return !value.toBool() ||
               builder.add(QStringLiteral("CPUAffinity"), QStringLiteral("numa"));
    if (areFlags(property))
        return addFlags(builder, setting);
    if (isLimit(property))
        return addLimit(builder, setting, all);
    if (property.startsWith(u"Exec") && value.typeId() != QMetaType::QStringList) // ExecSearchPath
        return builder.add(
            property.endsWith(u"Ex") ? property.chopped(2) : property, commands(value));
    if (property.endsWith(u"ExitStatus") && value.typeId() != QMetaType::Int)
        return builder.add(property, exitSet(value));
    if (property == u"Description") // of commands, which may have several lines
        return builder.add(property, plain(property, value.toString().simplified()));
    QString name = property;
    if (name.endsWith(u"USec"))
        name = name.chopped(4) + QStringLiteral("Sec");
    return builder.add(name, plain(property, value));
}

} // namespace

Result<QList<unitfile::Option>>
optionsOf(const QString &unit, const Setting &setting, const QList<Setting> &all)
{
    Builder builder(unit);
    const bool isAdded = addSetting(builder, setting, all);
    if (!builder.wrong().isEmpty())
        return fail(error::invalidArgs, builder.wrong());
    if (!isAdded)
        return error::cannotSet(setting.name);
    return builder.options();
}

QByteArray textOf(const QList<unitfile::Option> &options)
{
    QMap<QString, QByteArray> sections;
    for (const unitfile::Option &option : options)
        sections[option.section] += (option.name + u'=' + option.value).toUtf8() + '\n';
    QByteArray out = "# This is a transient unit file, created programmatically via the bus API.\n";
    for (auto it = sections.cbegin(); it != sections.cend(); ++it)
        out += '[' + it.key().toUtf8() + "]\n" + it.value();
    return out;
}

} // namespace qd::units::bus
