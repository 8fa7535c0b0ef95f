// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/engine/builtin_units.h"

#include "agent/units/engine/flannel_units.h"
#include "agent/units/engine/update_units.h"

#include <QMap>

namespace qd::units {

namespace {

struct Builtin {
    const char *name;
    const char *text;
};

// Descriptions and dependencies as in systemd's own files, without the units that only a machine's
// start needs.
constexpr Builtin kBuiltins[] = {
    {"-.slice", "[Unit]\nDescription=Root Slice\n"},
    {"system.slice", "[Unit]\nDescription=System Slice\n"},
    {"init.scope", "[Unit]\nDescription=System and Service Manager\nDefaultDependencies=no\n"
                   "[Scope]\nSlice=-.slice\n"},
    {"systemd-journald.service",
     R"(# The journal is part of the unit engine. Restarting this unit reloads journald.conf.
[Unit]
Description=Journal Service
DefaultDependencies=no
IgnoreOnIsolate=yes
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStop=/bin/true
)"},
    {"etcd2.service", R"(# The store is part of the agent. This unit waits until it serves requests.
[Unit]
Description=etcd2 (provided by the Quarterdeck agent)
[Service]
Type=oneshot
RemainAfterExit=yes
TimeoutStartSec=90
ExecStart=/bin/sh -c 'until test -e "$$0"; do sleep 0.1; done' "@RUN@/store.ready"
ExecStop=/bin/echo "The store keeps running: it is part of quarterdeckd."
)"},
    {"fleet.service",
     R"(# The scheduler is part of the agent. This unit waits until the store serves requests.
[Unit]
Description=fleet (provided by the Quarterdeck agent)
[Service]
Type=oneshot
RemainAfterExit=yes
TimeoutStartSec=90
ExecStart=/bin/sh -c 'until test -e "$$0"; do sleep 0.1; done' "@RUN@/store.ready"
ExecStop=/bin/echo "The scheduler keeps running: it is part of quarterdeckd."
)"},
    {"flanneld.service", kFlanneldService},
    {kUpdateUnits[0], kUpdateService},
    {kUpdateUnits[1], kUpdateService},
    {"early-docker.target", kEarlyDockerTarget},
    {"basic.target", "[Unit]\nDescription=Basic System\nRequires=sysinit.target\n"
                     "Wants=sockets.target timers.target paths.target slices.target\n"
                     "After=sysinit.target sockets.target paths.target slices.target\n"},
    {"cryptsetup.target", "[Unit]\nDescription=Local Encrypted Volumes\n"},
    {"emergency.target", "[Unit]\nDescription=Emergency Mode\nAllowIsolate=yes\n"},
    {"exit.target", "[Unit]\nDescription=Exit the Container\nDefaultDependencies=no\n"
                    "Requires=shutdown.target\nAfter=shutdown.target\nAllowIsolate=yes\n"},
    {"getty.target", "[Unit]\nDescription=Login Prompts\n"},
    {"graphical.target", "[Unit]\nDescription=Graphical Interface\nRequires=multi-user.target\n"
                         "After=multi-user.target\nAllowIsolate=yes\n"},
    {"local-fs-pre.target", "[Unit]\nDescription=Preparation for Local File Systems\n"
                            "RefuseManualStart=yes\n"},
    {"local-fs.target", "[Unit]\nDescription=Local File Systems\nDefaultDependencies=no\n"
                        "Conflicts=shutdown.target\nAfter=local-fs-pre.target\n"},
    {"multi-user.target", "[Unit]\nDescription=Multi-User System\nRequires=basic.target\n"
                          "After=basic.target\nAllowIsolate=yes\n"},
    {"halt.target", "[Unit]\nDescription=System Halt\nDefaultDependencies=no\n"
                    "Requires=shutdown.target\nAfter=shutdown.target\nAllowIsolate=yes\n"},
    {"hibernate.target", "[Unit]\nDescription=System Hibernation\nDefaultDependencies=no\n"
                         "Requires=sleep.target\nAfter=sleep.target\nStopWhenUnneeded=yes\n"},
    {"network-online.target", "[Unit]\nDescription=Network is Online\nAfter=network.target\n"},
    {"network-pre.target", "[Unit]\nDescription=Preparation for Network\nRefuseManualStart=yes\n"},
    {"network.target", "[Unit]\nDescription=Network\nAfter=network-pre.target\n"
                       "RefuseManualStart=yes\n"},
    {"nss-lookup.target", "[Unit]\nDescription=Host and Network Name Lookups\n"
                          "RefuseManualStart=yes\n"},
    {"paths.target", "[Unit]\nDescription=Path Units\n"},
    {"poweroff.target", "[Unit]\nDescription=System Power Off\nDefaultDependencies=no\n"
                        "Requires=shutdown.target\nAfter=shutdown.target\nAllowIsolate=yes\n"},
    {"reboot.target", "[Unit]\nDescription=System Reboot\nDefaultDependencies=no\n"
                      "Requires=shutdown.target\nAfter=shutdown.target\nAllowIsolate=yes\n"},
    {"remote-fs-pre.target", "[Unit]\nDescription=Preparation for Remote File Systems\n"
                             "RefuseManualStart=yes\n"},
    {"remote-fs.target", "[Unit]\nDescription=Remote File Systems\n"},
    {"rescue.target", "[Unit]\nDescription=Rescue Mode\nRequires=sysinit.target\n"
                      "After=sysinit.target\nAllowIsolate=yes\n"},
    {"shutdown.target", "[Unit]\nDescription=System Shutdown\nDefaultDependencies=no\n"
                        "RefuseManualStart=yes\n"},
    {"sleep.target", "[Unit]\nDescription=Sleep\nDefaultDependencies=no\nRefuseManualStart=yes\n"
                     "StopWhenUnneeded=yes\n"},
    {"suspend.target", "[Unit]\nDescription=Suspend\nDefaultDependencies=no\n"
                       "Requires=sleep.target\nAfter=sleep.target\nStopWhenUnneeded=yes\n"},
    {"slices.target", "[Unit]\nDescription=Slice Units\nWants=-.slice system.slice\n"
                      "After=-.slice system.slice\n"},
    {"sockets.target", "[Unit]\nDescription=Socket Units\n"},
    {"swap.target", "[Unit]\nDescription=Swaps\n"},
    {"sysinit.target", "[Unit]\nDescription=System Initialization\n"
                       "Wants=local-fs.target swap.target\nAfter=local-fs.target swap.target\n"},
    {"time-set.target", "[Unit]\nDescription=System Time Set\nRefuseManualStart=yes\n"},
    {"time-sync.target", "[Unit]\nDescription=System Time Synchronized\nRefuseManualStart=yes\n"
                         "After=time-set.target\nWants=time-set.target\n"},
    {"timers.target", "[Unit]\nDescription=Timer Units\n"},
    {"umount.target", "[Unit]\nDescription=Unmount All Filesystems\nDefaultDependencies=no\n"
                      "RefuseManualStart=yes\n"},
};

/// The default target (S12), and the run levels of old (S61).
const QMap<QString, QString> &aliases()
{
    static const QMap<QString, QString> all{
        {QStringLiteral("default.target"), QStringLiteral("multi-user.target")},
        {QStringLiteral("etcd.service"), QStringLiteral("etcd2.service")},
        {QStringLiteral("runlevel0.target"), QStringLiteral("poweroff.target")},
        {QStringLiteral("runlevel1.target"), QStringLiteral("rescue.target")},
        {QStringLiteral("runlevel2.target"), QStringLiteral("multi-user.target")},
        {QStringLiteral("runlevel3.target"), QStringLiteral("multi-user.target")},
        {QStringLiteral("runlevel4.target"), QStringLiteral("multi-user.target")},
        {QStringLiteral("runlevel5.target"), QStringLiteral("graphical.target")},
        {QStringLiteral("runlevel6.target"), QStringLiteral("reboot.target")}};
    return all;
}

/// Other names of a unit that lead nowhere else, and what was enabled for them
/// (default.target.wants).
void addAliases(const UnitSource &source, const QString &name, FoundUnit &found)
{
    const QStringList others = aliases().keys(name);
    for (const QString &other : others) {
        const FoundUnit alias = source.find(other);
        if (alias.state != FoundUnit::Missing || alias.id != other)
            continue;
        found.aliases.append(other);
        found.wants += alias.wants;
        found.requirements += alias.requirements;
    }
}

QByteArray textOf(const Builtin &builtin, const QString &runDirectory)
{
    return QByteArray(builtin.text).replace("@RUN@", runDirectory.toUtf8().replace('%', "%%"));
}

} // namespace

QMap<QString, QByteArray> builtinUnitTexts(const QString &runDirectory)
{
    QMap<QString, QByteArray> texts;
    for (const Builtin &builtin : kBuiltins)
        texts.insert(QLatin1String(builtin.name), textOf(builtin, runDirectory));
    return texts;
}

QMap<QString, QString> builtinAliases()
{
    return aliases();
}

QString powerVerb(const QString &unit)
{
    if (unit == u"exit.target")
        return QStringLiteral("poweroff");
    static const QStringList verbs =
        QStringLiteral("poweroff reboot halt suspend hibernate").split(u' ');
    const QString verb = unit.section(u'.', 0, -2);
    return unit.endsWith(u".target") && verbs.contains(verb) ? verb : QString();
}

FoundUnit findUnit(const UnitSource &source, const QString &name)
{
    FoundUnit found = source.find(name);
    addAliases(source, name, found);
    if (found.state != FoundUnit::Missing)
        return found;
    if (const auto alias = aliases().constFind(name); alias != aliases().constEnd()) {
        found = findUnit(source, *alias); // somebody may have a file of it
        found.id = *alias;
        return found;
    }
    for (const Builtin &builtin : kBuiltins) {
        if (name != QLatin1String(builtin.name))
            continue;
        found.state = FoundUnit::Present;
        found.id = name;
        found.fragment.text = textOf(builtin, QStringLiteral("/run/quarterdeck"));
        break;
    }
    return found;
}

} // namespace qd::units
