// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/setting_forms.h"

#include "shared/formats/unitfile/process_flags.h"
#include "shared/formats/unitfile/time_span.h"
#include "shared/formats/unitfile/values.h"
#include "shared/formats/unitfile/words.h"

#include <QHash>
#include <sys/mount.h>

namespace qd::nodeunits {
namespace {

std::optional<QStringList> wordsOf(const QString &text)
{
    const auto all = unitfile::splitWords(text, unitfile::WordReader::Quoted);
    return all ? std::optional(*all) : std::nullopt;
}

Settings count(const QString &name, const QString &text)
{
    bool ok = false;
    const uint number = text.toUInt(&ok);
    return one(name, ok ? std::optional(number) : std::nullopt);
}

Settings whole(const QString &name, const QString &text)
{
    bool ok = false;
    const int number = text.toInt(&ok);
    return one(name, ok ? std::optional(number) : std::nullopt);
}

/// The machine's exit status; nothing said is -1.
Settings status(const QString &name, const QString &text)
{
    return text.isEmpty() ? one(name, std::optional(-1)) : whole(name, text);
}

Settings flag(const QString &name, const QString &text)
{
    return one(name, unitfile::parseBool(text));
}

template <std::optional<int> (*parse)(const QString &)>
Settings named(const QString &name, const QString &text)
{
    return one(name, parse(text));
}

template <const QStringList &(*words)()>
Settings numbered(const QString &name, const QString &text)
{
    const auto number = words().indexOf(text);
    return number < 0 ? whole(name, text) : one(name, std::optional(int(number)));
}

Settings slack(const QString &name, const QString &text)
{
    const auto ns = unitfile::parseLimit(text, false); // a bare number
    const auto us = ns ? std::nullopt : unitfile::parseTimeSpan(text);
    if (!ns && !us)
        return std::nullopt;
    return one(name, std::optional(qulonglong(ns ? *ns : *us * 1000)));
}

Settings capabilities(const QString &name, const QString &text)
{
    const bool isInverse = text.startsWith(u'~');
    quint64 set = 0;
    for (const QString &word : text.mid(isInverse ? 1 : 0).split(u' ', Qt::SkipEmptyParts)) {
        const auto number = unitfile::capabilityFrom(word);
        if (!number)
            return std::nullopt;
        set |= quint64(1) << *number;
    }
    return one(name, std::optional(qulonglong(isInverse ? ~set : set)));
}

Settings namespaces(const QString &name, const QString &text)
{
    const auto allowed = unitfile::namespacesAfter(unitfile::kAnyNamespace, text);
    return one(
        name,
        allowed ? std::optional(qulonglong(*allowed & unitfile::allNamespaces())) : std::nullopt);
}

Settings propagation(const QString &name, const QString &text)
{
    static const QHash<QString, qulonglong> all{
        {QString(), 0},
        {QStringLiteral("shared"), MS_SHARED},
        {QStringLiteral("slave"), MS_SLAVE},
        {QStringLiteral("private"), MS_PRIVATE}};
    const auto found = all.constFind(text);
    return one(name, found == all.cend() ? std::nullopt : std::optional(*found));
}

/// "a b" allows these, "~a b" forbids them.
Settings permissions(const QString &name, const QString &text)
{
    const bool isInverse = text.startsWith(u'~');
    const auto words = wordsOf(text.mid(isInverse ? 1 : 0));
    if (!words)
        return std::nullopt;
    Permissions out{!isInverse, *words};
    if (name == u"RestrictAddressFamilies" && text == u"none")
        out.names.clear();
    else if (name == u"RestrictAddressFamilies" && text.isEmpty())
        out.allows = false; // allowing nothing is "none"
    return one(name, std::optional(out));
}

Settings endings(const QString &name, const QString &text)
{
    const auto set = unitfile::parseExitSet(text);
    if (!set)
        return std::nullopt;
    Endings out{set->statuses.values(), set->signalNumbers.values()};
    std::sort(out.statuses.begin(), out.statuses.end());
    std::sort(out.signalNumbers.begin(), out.signalNumbers.end());
    return one(name, std::optional(out));
}

Settings environmentFile(const QString & /*name*/, const QString &text)
{
    const bool mayBeMissing = text.startsWith(u'-');
    QList<OptionalFile> files;
    if (!text.isEmpty())
        files.append({text.mid(mayBeMissing ? 1 : 0), mayBeMissing});
    return one(QStringLiteral("EnvironmentFiles"), std::optional(files));
}

Settings profile(const QString &name, const QString &text)
{
    const bool mayBeMissing = text.startsWith(u'-');
    return one(name, std::optional(OptionalProfile{mayBeMissing, text.mid(mayBeMissing ? 1 : 0)}));
}

/// "file:/x" and its like are properties of their own.
Settings stream(const QString &name, const QString &text)
{
    static const QHash<QString, QString> ways{
        {QStringLiteral("fd"), QStringLiteral("FileDescriptorName")},
        {QStringLiteral("file"), QStringLiteral("File")},
        {QStringLiteral("append"), QStringLiteral("FileToAppend")},
        {QStringLiteral("truncate"), QStringLiteral("FileToTruncate")}};
    const qsizetype colon = text.indexOf(u':');
    const auto way = ways.constFind(text.left(qMax(qsizetype(0), colon)));
    return way == ways.cend() ? one(name, std::optional(text))
                              : one(name + *way, std::optional(text.mid(colon + 1)));
}

/// There is one property for both ways to say what the processes read.
Settings inputText(const QString & /*name*/, const QString &text)
{
    const auto line = unitfile::unescapeText(text);
    return one(
        QStringLiteral("StandardInputData"), line ? std::optional(*line + '\n') : std::nullopt);
}

Settings inputData(const QString &name, const QString &text)
{
    const auto data = QByteArray::fromBase64Encoding(
        text.simplified().remove(u' ').toLatin1(), QByteArray::AbortOnBase64DecodingErrors);
    return one(name, data ? std::optional(*data) : std::nullopt);
}

Settings logField(const QString &name, const QString &text)
{
    QList<QByteArray> fields;
    if (!text.isEmpty())
        fields.append(text.toUtf8());
    return one(name, std::optional(fields));
}

/// "id:value"
Settings secret(const QString &name, const QString &text)
{
    QList<NamedBytes> all;
    if (!text.isEmpty()) {
        const auto value = unitfile::unescapeText(text.section(u':', 1));
        if (!text.contains(u':') || !value)
            return std::nullopt;
        all.append({text.section(u':', 0, 0), *value});
    }
    return one(name, std::optional(all));
}

/// "id:path", or an id alone, of a secret that the machine was given.
Settings loadedSecret(const QString &name, const QString &text)
{
    QList<NamedText> all;
    if (!text.isEmpty()) {
        const QString path = text.section(u':', 1);
        all.append({text.section(u':', 0, 0), path.isEmpty() ? text : path});
    }
    return one(name, std::optional(all));
}

/// "-/source:/target:norbind"
std::optional<BoundPlace> boundPlace(const QString &word)
{
    const QStringList parts = word.split(u':');
    const bool mayBeMissing = word.startsWith(u'-');
    const QString source = parts.first().mid(mayBeMissing ? 1 : 0);
    const QString target = parts.value(1);
    const QString way = parts.value(2);
    if (parts.size() > 3 || !(way.isEmpty() || way == u"rbind" || way == u"norbind"))
        return std::nullopt;
    return BoundPlace{
        source, target.isEmpty() ? source : target, mayBeMissing,
        way == u"norbind" ? 0 : qulonglong(MS_REC)};
}

Settings boundPlaces(const QString &name, const QString &text)
{
    QList<BoundPlace> all;
    const auto words = wordsOf(text);
    for (const QString &word : words.value_or(QStringList())) {
        const auto place = boundPlace(word);
        if (!place)
            return std::nullopt;
        all.append(*place);
    }
    return one(name, words ? std::optional(all) : std::nullopt);
}

/// "/place:size=1M"
Settings memoryPlaces(const QString &name, const QString &text)
{
    QList<NamedText> all;
    const auto words = wordsOf(text);
    for (const QString &word : words.value_or(QStringList()))
        all.append({word.section(u':', 0, 0), word.section(u':', 1)});
    return one(name, words ? std::optional(all) : std::nullopt);
}

/// "name:link" is another property's.
Settings folders(const QString &name, const QString &text)
{
    const auto words = wordsOf(text);
    if (!words)
        return std::nullopt;
    QStringList plain;
    QList<LinkedFolder> linked;
    for (const QString &word : *words) {
        const QString link = word.section(u':', 1);
        if (link.isEmpty())
            plain.append(word.section(u':', 0, 0));
        else
            linked.append({word.section(u':', 0, 0), link});
    }
    QList<Setting> out;
    if (!plain.isEmpty() || linked.isEmpty())
        out += *one(name, std::optional(plain));
    if (!linked.isEmpty())
        out += *one(name + QStringLiteral("Symlink"), std::optional(linked));
    return out;
}

using Forms = QHash<QString, SettingForm>;

void add(Forms &forms, const char *names, SettingForm form)
{
    for (const QString &name : QString::fromLatin1(names).split(u' '))
        forms.insert(name, form);
}

const Forms &allForms()
{
    static const Forms all = [] {
        Forms out;
        add(out,
            "LogRateLimitBurst TTYRows TTYColumns FileDescriptorStoreMax StartLimitBurst "
            "TriggerLimitBurst",
            &count);
        add(out, "Nice OOMScoreAdjust CPUSchedulingPriority IOSchedulingPriority", &whole);
        add(out, "SuccessActionExitStatus FailureActionExitStatus", &status);
        add(out, "MountAPIVFS", &flag);
        add(out, "SyslogLevel LogLevelMax", &named<&unitfile::parseLogLevel>);
        add(out, "SyslogFacility", &named<&unitfile::parseLogFacility>);
        add(out, "CPUSchedulingPolicy", &named<&unitfile::parseCpuPolicy>);
        add(out, "SystemCallErrorNumber", &named<&unitfile::errorNumberFrom>);
        add(out, "IOSchedulingClass", &numbered<&unitfile::diskClasses>);
        add(out, "NUMAPolicy", &numbered<&unitfile::memoryPolicies>);
        add(out, "TimerSlackNSec", &slack);
        add(out, "CapabilityBoundingSet AmbientCapabilities", &capabilities);
        add(out, "RestrictNamespaces", &namespaces);
        add(out, "MountFlags", &propagation);
        add(out,
            "SystemCallFilter SystemCallLog RestrictAddressFamilies RestrictFileSystems "
            "RestrictNetworkInterfaces",
            &permissions);
        add(out, "SuccessExitStatus RestartPreventExitStatus RestartForceExitStatus", &endings);
        add(out, "EnvironmentFile", &environmentFile);
        add(out, "AppArmorProfile SmackProcessLabel", &profile);
        add(out, "StandardInput StandardOutput StandardError", &stream);
        add(out, "StandardInputText", &inputText);
        add(out, "StandardInputData", &inputData);
        add(out, "LogExtraFields", &logField);
        add(out, "SetCredential", &secret);
        add(out, "LoadCredential LoadCredentialEncrypted", &loadedSecret);
        add(out, "BindPaths BindReadOnlyPaths", &boundPlaces);
        add(out, "TemporaryFileSystem", &memoryPlaces);
        add(out,
            "PassEnvironment UnsetEnvironment SupplementaryGroups SystemCallArchitectures "
            "ReadWritePaths ReadOnlyPaths InaccessiblePaths ExecPaths NoExecPaths "
            "ReadWriteDirectories ReadOnlyDirectories InaccessibleDirectories ExecSearchPath "
            "ExtensionDirectories Documentation RequiresMountsFor ConfigurationDirectory",
            &wordList);
        add(out, "RuntimeDirectory StateDirectory CacheDirectory LogsDirectory", &folders);
        return out;
    }();
    return all;
}

} // namespace

Settings wordList(const QString &name, const QString &text)
{
    return one(name, wordsOf(text));
}

SettingForm formOf(const QString &name)
{
    return allForms().value(name);
}

} // namespace qd::nodeunits
