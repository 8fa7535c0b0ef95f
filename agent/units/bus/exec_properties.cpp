// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/bus/properties.h"
#include "agent/units/driver/exec/plan.h"
#include "agent/units/engine/options/process_setters.h"
#include "shared/formats/unitfile/cpu_bits.h"
#include "shared/formats/unitfile/process_flags.h"
#include "shared/formats/unitfile/time_span.h"

#include <sched.h>

namespace qd::units::bus {

namespace {

void addEnvironment(QVariantMap &out, const ExecSettings &exec)
{
    QList<OptionalPath> files;
    for (const EnvironmentFile &file : exec.environmentFiles)
        files.append(OptionalPath{file.path, file.optional});
    out[QStringLiteral("Environment")] = exec.environment;
    out[QStringLiteral("EnvironmentFiles")] = QVariant::fromValue(files);
    out[QStringLiteral("PassEnvironment")] = exec.passEnvironment;
    out[QStringLiteral("UnsetEnvironment")] = exec.unsetEnvironment;
    out[QStringLiteral("ExecSearchPath")] = exec.searchPath;
}

void addStreams(QVariantMap &out, const ExecSettings &exec)
{
    // Of "fd:name" the name is a property of its own.
    for (const auto &[name, kind] :
         {std::pair("StandardInput", exec.standardInput),
          {"StandardOutput", exec.standardOutput},
          {"StandardError", exec.standardError}}) {
        const bool isNamed = kind.startsWith(u"fd");
        out[QLatin1String(name)] = isNamed ? QStringLiteral("fd") : kind;
        out[QLatin1String(name) + QStringLiteral("FileDescriptorName")] =
            isNamed ? kind.section(u':', 1) : QString();
    }
    out[QStringLiteral("StandardInputData")] = exec.inputData;
    out[QStringLiteral("TTYPath")] = exec.ttyPath;
    out[QStringLiteral("SyslogIdentifier")] = exec.syslogIdentifier;
    out[QStringLiteral("SyslogLevelPrefix")] = exec.syslogLevelPrefix;
    out[QStringLiteral("SyslogLevel")] = exec.syslogLevel;
    out[QStringLiteral("SyslogFacility")] = exec.syslogFacility;
    out[QStringLiteral("SyslogPriority")] = exec.syslogFacility * 8 + exec.syslogLevel;
    out[QStringLiteral("LogLevelMax")] = exec.logLevelMax;
}

QString workingDirectory(const ExecSettings &exec)
{
    const QString path = exec.workingDirectoryIsHome ? QStringLiteral("~") : exec.workingDirectory;
    return exec.workingDirectoryMayBeMissing ? QLatin1Char('!') + path : path;
}

void addTraits(QVariantMap &out, const ProcessTraits &traits)
{
    constexpr int kBestEffort = 2;
    constexpr quint64 kUsualSlackNs = 50'000;
    static const QStringList keyrings = QStringLiteral("inherit private shared").split(u' ');
    const QString personality =
        traits.personality ? personalityWord(*traits.personality) : QString();
    out[QStringLiteral("IOSchedulingClass")] = traits.ioClass.value_or(kBestEffort);
    out[QStringLiteral("IOSchedulingPriority")] = traits.ioPriority;
    out[QStringLiteral("CPUSchedulingPolicy")] = traits.cpuPolicy.value_or(SCHED_OTHER);
    out[QStringLiteral("CPUSchedulingPriority")] = traits.cpuPriority;
    out[QStringLiteral("CPUSchedulingResetOnFork")] = traits.resetOnFork;
    out[QStringLiteral("CPUAffinity")] =
        unitfile::bitsOfCpus(processorsOf(traits).value_or(QList<int>()));
    out[QStringLiteral("CPUAffinityFromNUMA")] = traits.cpusOfNodes;
    out[QStringLiteral("NUMAPolicy")] = memoryPolicyOf(traits).value_or(-1);
    out[QStringLiteral("NUMAMask")] = unitfile::bitsOfCpus(traits.memoryNodes);
    out[QStringLiteral("TimerSlackNSec")] = qulonglong(traits.timerSlackNs.value_or(kUsualSlackNs));
    out[QStringLiteral("KeyringMode")] = keyrings.value(int(traits.keyring));
    out[QStringLiteral("Personality")] = personality;
    out[QStringLiteral("CoredumpFilter")] =
        qulonglong(traits.coredumpFilter.value_or(unitfile::kUsualCoredump));
}

/// The last line of an option that is read elsewhere.
QString valueOf(const Unit &unit, const char *name)
{
    QString out;
    for (const unitfile::Option &option : unit.options) {
        if (option.name == QLatin1String(name))
            out = option.value;
    }
    return out;
}

void addLogLimits(QVariantMap &out, const Unit &unit)
{
    const quint64 interval =
        unitfile::parseTimeSpan(valueOf(unit, "LogRateLimitIntervalSec")).value_or(0);
    out[QStringLiteral("LogRateLimitIntervalUSec")] = qulonglong(interval);
    out[QStringLiteral("LogRateLimitBurst")] = valueOf(unit, "LogRateLimitBurst").toUInt();
    out[QStringLiteral("LogExtraFields")] = QVariant::fromValue(unit.exec.logExtraFields);
}

/// What the engine does not offer, as systemd has it when nothing is said.
void addAbsent(QVariantMap &out)
{
    out[QStringLiteral("SameProcessGroup")] = false;
    for (const char *name :
         {"LogNamespace", "PAMName", "RootHashPath", "RootHashSignaturePath", "RootImage",
          "RootVerity", "UtmpIdentifier"})
        out[QLatin1String(name)] = QString();
    for (const char *name : {"RootHash", "RootHashSignature"})
        out[QLatin1String(name)] = QByteArray();
    for (const char *name : {"SELinuxContext", "SmackProcessLabel"})
        out[QLatin1String(name)] = QVariant::fromValue(OptionalName());
    for (const char *name : {"LoadCredentialEncrypted", "RootImageOptions"})
        out[QLatin1String(name)] = QVariant::fromValue(QList<Pair>());
    out[QStringLiteral("SetCredentialEncrypted")] = QVariant::fromValue(QList<NamedBytes>());
    out[QStringLiteral("RestrictFileSystems")] = QVariant::fromValue(PermissionList());
    out[QStringLiteral("ExtensionDirectories")] = QStringList();
    out[QStringLiteral("UtmpMode")] = QStringLiteral("init");
    out[QStringLiteral("TimeoutCleanUSec")] = qulonglong(unitfile::kInfinity);
}

void addTerminal(QVariantMap &out, const TerminalCare &terminal)
{
    out[QStringLiteral("TTYReset")] = terminal.resets;
    out[QStringLiteral("TTYVHangup")] = terminal.hangsUp;
    out[QStringLiteral("TTYVTDisallocate")] = terminal.deallocates;
    out[QStringLiteral("TTYRows")] = QVariant::fromValue<ushort>(terminal.rows);
    out[QStringLiteral("TTYColumns")] = QVariant::fromValue<ushort>(terminal.columns);
}

void addCredentials(QVariantMap &out, const ExecSettings &exec)
{
    QList<Pair> loaded;
    QList<NamedBytes> set;
    for (const Credential &one : exec.credentials) {
        if (one.path.isEmpty())
            set.append({one.name, one.data});
        else
            loaded.append({one.name, one.path});
    }
    out[QStringLiteral("LoadCredential")] = QVariant::fromValue(loaded);
    out[QStringLiteral("SetCredential")] = QVariant::fromValue(set);
}

void addFolders(QVariantMap &out, const ExecSettings &exec)
{
    for (int i = 0; i < kFolderKinds; ++i) {
        const QString name = toText(FolderKind(i)) + QStringLiteral("Directory");
        out[name] = exec.folders[size_t(i)].names;
        out[name + QStringLiteral("Mode")] = quint32(exec.folders[size_t(i)].mode);
        QList<FolderLinkRow> links;
        for (const FolderLink &link : exec.folders[size_t(i)].links)
            links.append({link.name, link.link, 0});
        if (FolderKind(i) != FolderKind::Configuration) // it has none in systemd
            out[name + QStringLiteral("Symlink")] = QVariant::fromValue(links);
    }
    out[QStringLiteral("RuntimeDirectoryPreserve")] = toText(exec.runtimeKeeping);
}

} // namespace

void addLimits(QVariantMap &out, const QString &prefix, const QMap<QString, Limit> &limits)
{
    for (const QString &key : limitNames()) {
        const auto set = limits.constFind(key);
        const Limit limit = set == limits.cend() ? defaultLimit(key) : *set;
        out[prefix + key] = qulonglong(limit.hard);
        out[prefix + key + QStringLiteral("Soft")] = qulonglong(limit.soft);
    }
}

void addExecProperties(QVariantMap &out, const Unit &unit)
{
    const ExecSettings &exec = unit.exec;
    out[QStringLiteral("User")] = exec.user;
    out[QStringLiteral("Group")] = exec.group;
    out[QStringLiteral("DynamicUser")] = exec.dynamicUser;
    out[QStringLiteral("SupplementaryGroups")] = exec.supplementaryGroups;
    out[QStringLiteral("WorkingDirectory")] = workingDirectory(exec);
    out[QStringLiteral("RootDirectory")] = exec.rootDirectory;
    out[QStringLiteral("MountAPIVFS")] =
        exec.sandbox.mountApi.value_or(!exec.rootDirectory.isEmpty());
    out[QStringLiteral("UMask")] = quint32(exec.umask);
    out[QStringLiteral("Nice")] = exec.nice.value_or(0);
    out[QStringLiteral("OOMScoreAdjust")] = exec.oomScoreAdjust.value_or(0);
    out[QStringLiteral("NonBlocking")] = exec.nonBlocking;
    out[QStringLiteral("IgnoreSIGPIPE")] = exec.ignoreSigpipe;
    out[QStringLiteral("RemoveIPC")] = exec.removesIpc;
    addFolders(out, exec);
    addCredentials(out, exec);
    addEnvironment(out, exec);
    addStreams(out, exec);
    addLimits(out, QStringLiteral("Limit"), exec.limits);
    addAbsent(out);
    addLogLimits(out, unit);
    addTerminal(out, exec.terminal);
    addTraits(out, exec.traits);
    addSandboxProperties(out, exec);
}

} // namespace qd::units::bus
