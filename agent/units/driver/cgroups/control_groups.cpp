// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/cgroups/control_groups.h"

#include "agent/units/driver/cgroups/process_groups.h"
#include "shared/base/log.h"

#include "shared/os/cgroup.h"
#include "shared/os/files.h"
#include "shared/os/mounts.h"
#include "shared/os/proc.h"
#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QUuid>
#include <csignal>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::units {

namespace {

constexpr int kMostKillRounds = 50;
const QString kOwnBase = QStringLiteral("/quarterdeck-unitd-");

QString withoutSlash(const QString &path)
{
    return path == QLatin1String("/") ? QString() : path;
}

class ControlGroups final : public ProcessGroups {
public:
    ControlGroups(GroupPlace place, QString base, bool ownBase, bool wasHere)
        : m_place(std::move(place))
        , m_base(std::move(base))
        , m_ownBase(ownBase)
        , m_wasHere(wasHere)
    {
    }
    ~ControlGroups() override
    {
        if (m_ownBase)
            removeCgroupTree(m_place.folderOf(m_base));
    }
    ControlGroups(const ControlGroups &) = delete;
    ControlGroups &operator=(const ControlGroups &) = delete;

    Result<std::vector<int>> prepare(const QString &group, Entrant who) override
    {
        const QString folder = folderOf(group);
        QDir().mkpath(folder);
        const int file = openEntrance(folder, m_place.unified, who);
        if (file < 0)
            return errnoFailure("cannot create the cgroup " + folder);
        return std::vector<int>{file};
    }

    void started(const QString &, pid_t, const QString &) override {}
    void ended(pid_t) override {}

    QList<qint32> processes(const QString &group) const override
    {
        QList<qint32> out;
        if (!group.isEmpty())
            collectProcesses(folderOf(group), out);
        return out;
    }

    QString groupOf(pid_t pid) const override
    {
        // The kernel shows a zombie's group in the unified hierarchy only.
        const auto path = pathIn(procFile(pid, "cgroup"), m_place.unified);
        const QString prefix = m_base + QLatin1Char('/');
        return path && path->startsWith(prefix) ? path->mid(m_base.size()) : QString();
    }

    void release(const QString &group) override
    {
        if (!group.isEmpty())
            removeCgroupTree(folderOf(group));
    }

    QString unifiedFolder() const override
    {
        return m_place.unified ? m_place.folderOf(m_base) : QString();
    }

    bool isApart() const override { return m_ownBase; }

    void give(const QString &group, uint user, uint owners) override
    {
        for (const char *file :
             {"", "/cgroup.procs", "/cgroup.threads", "/cgroup.subtree_control", "/tasks"}) {
            const QString path = folderOf(group) + QLatin1String(file);
            (void)!chown(QFile::encodeName(path).constData(), user, owners);
        }
    }

    QStringList oldGroups() const override
    {
        QStringList out;
        if (m_wasHere)
            collectUnits(QString(), out);
        return out;
    }

    QString description() const override
    {
        return QStringLiteral("by cgroups in %1").arg(m_place.folderOf(m_base));
    }

private:
    QString folderOf(const QString &group) const { return m_place.folderOf(m_base) + group; }

    /// Below slices; a group that is left empty goes.
    void collectUnits(const QString &slice, QStringList &out) const
    {
        for (const QString &name : childCgroups(folderOf(slice))) {
            const QString group = slice + QLatin1Char('/') + name;
            if (name.endsWith(QLatin1String(".slice")))
                collectUnits(group, out);
            else if (!slice.isEmpty() && !processes(group).isEmpty())
                out.append(group);
            else if (!slice.isEmpty())
                removeCgroupTree(folderOf(group));
        }
    }

    GroupPlace m_place;
    QString m_base;
    bool m_ownBase; ///< made for this engine alone
    bool m_wasHere; ///< an engine before this one: what is there is ours
};

/// Whether a group is the top of the whole machine, however a namespace calls it. That one is not
/// ours: its slices may be another service manager's.
bool isTop(const QString &folder, bool unified)
{
    return unified ? !QFile::exists(folder + QStringLiteral("/cgroup.type"))
                   : QFile::exists(folder + QStringLiteral("/release_agent"));
}

QString recordIn(const QString &runFolder)
{
    return runFolder + QStringLiteral("/unitd.groups");
}

/// Where an engine before this one had its groups; nothing when there was none.
std::optional<QString> baseBefore(const QString &runFolder)
{
    QFile file(recordIn(runFolder));
    if (runFolder.isEmpty() || !file.open(QIODevice::ReadOnly))
        return std::nullopt;
    return QFile::decodeName(file.readAll()).chopped(1);
}

void rememberBase(const QString &runFolder, const QString &base)
{
    if (!overwriteFile(recordIn(runFolder), QFile::encodeName(base) + '\n'))
        qCWarning(lcUnits).noquote() << "cannot write" << recordIn(runFolder);
}

/// What may be made and entered in a folder may be made and entered for units. `own`: where this
/// process is, and stays.
bool isUsable(const QString &folder, const QString &own)
{
    const QString probe = folder + QStringLiteral("/quarterdeck-probe");
    QDir().mkpath(probe);
    const bool out = enterCgroup(probe) && enterCgroup(own);
    ::rmdir(QFile::encodeName(probe).constData());
    return out;
}

/// Whether the place that is found now is the one of before: at the top of a machine it has a name
/// of its own, and where the engine stood in the way it has gone below its groups.
bool isSamePlace(const GroupPlace &place, bool isMachinesTop, const QString &before)
{
    if (isMachinesTop)
        return before.startsWith(kOwnBase) && QFile::exists(place.folderOf(before));
    return place.ownPath == before || place.ownPath == before + QStringLiteral("/init.scope");
}

} // namespace

int openEntrance(const QString &folder, bool unified, Entrant who)
{
    const bool asThread = !unified && who == Entrant::Itself;
    const QString path =
        folder + (asThread ? QStringLiteral("/tasks") : QStringLiteral("/cgroup.procs"));
    return open(QFile::encodeName(path).constData(), O_WRONLY | O_CLOEXEC);
}

void collectProcesses(const QString &folder, QList<qint32> &out)
{
    out += cgroupProcesses(folder);
    for (const QString &child : childCgroups(folder))
        collectProcesses(folder + QLatin1Char('/') + child, out);
}

GroupOwner ownerOfGroup(const QString &group)
{
    GroupOwner out;
    out.slice = QStringLiteral("-.slice");
    for (const QString &part : group.split(QLatin1Char('/'), Qt::SkipEmptyParts)) {
        out.group += QLatin1Char('/') + part;
        if (!part.endsWith(QLatin1String(".slice"))) {
            out.unit = part;
            return out;
        }
        out.slice = part;
    }
    return {};
}

std::optional<QString> pathIn(const QByteArray &cgroups, bool unified)
{
    for (const auto &[controllers, path] : parseProcCgroups(cgroups)) {
        if (unified ? controllers.isEmpty() : controllers == u"name=systemd")
            return withoutSlash(path);
    }
    return std::nullopt;
}

namespace {

bool isLegacyHierarchy(const os::Mount &mount, const QByteArray &controller)
{
    return mount.type == "cgroup" && mount.fileSystemOptions.split(',').contains(controller);
}

/// Where a process with this path is in what is mounted; nothing when that is out of reach.
std::optional<GroupPlace> placeIn(const os::Mount &mount, const QString &path)
{
    GroupPlace place;
    place.mountPoint = QString::fromUtf8(mount.point);
    place.mountRoot = withoutSlash(QString::fromUtf8(mount.root));
    place.ownPath = path;
    place.unified = mount.type == "cgroup2";
    const bool reachable = !path.startsWith(QStringLiteral("/..")) &&
                           !place.mountRoot.startsWith(QStringLiteral("/.."));
    return reachable && path.startsWith(place.mountRoot) ? std::optional(place) : std::nullopt;
}

} // namespace

std::optional<GroupPlace> findGroupPlace(const QByteArray &cgroups, const QByteArray &mountInfo)
{
    std::optional<GroupPlace> out;
    for (const os::Mount &mount : os::parseMounts(mountInfo)) {
        const bool unified = mount.type == "cgroup2";
        const bool own = isLegacyHierarchy(mount, "name=systemd");
        const auto path = pathIn(cgroups, unified);
        // Later mounts cover earlier ones; the unified hierarchy is the better one.
        if ((!unified && !own) || !path || (out && out->unified && !unified))
            continue;
        if (const auto place = placeIn(mount, *path))
            out = place;
    }
    return out;
}

std::optional<GroupPlace>
findHierarchy(const QByteArray &cgroups, const QByteArray &mountInfo, const QByteArray &controller)
{
    std::optional<QString> path;
    for (const CgroupMembership &membership : parseProcCgroups(cgroups)) {
        if (membership.controllers.toLatin1().split(',').contains(controller))
            path = withoutSlash(membership.path);
    }
    std::optional<GroupPlace> out;
    for (const os::Mount &mount : os::parseMounts(mountInfo)) {
        if (!path || !isLegacyHierarchy(mount, controller))
            continue;
        if (const auto place = placeIn(mount, *path))
            out = place; // later mounts cover earlier ones
    }
    return out;
}

void ProcessGroups::endOldGroup(const QString &group)
{
    for (int round = 0; round < kMostKillRounds; ++round) {
        const QList<qint32> pids = processes(group);
        if (pids.isEmpty())
            break;
        for (const qint32 pid : pids)
            ::kill(pid, SIGKILL);
        usleep(2000);
    }
    release(group);
}

std::unique_ptr<ProcessGroups> openProcessGroups(const QString &runFolder)
{
    const auto place = findGroupPlace(procFile(getpid(), "cgroup"), os::readMountInfo());
    if (!place)
        return openProcessTree(runFolder);
    QString base = place->ownPath;
    // As for systemd, init.scope is the manager's own leaf, and the units are its siblings.
    const QString leaf = QStringLiteral("/init.scope");
    if (place->unified && base.endsWith(leaf) && procFile(1, "comm").trimmed() != "systemd")
        base.chop(leaf.size());
    const bool isMachinesTop = isTop(place->folderOf(base), place->unified);
    const auto before = baseBefore(runFolder);
    const bool wasHere = before && isSamePlace(*place, isMachinesTop, *before);
    if (wasHere)
        base = *before;
    else if (isMachinesTop) // not of the process id: that is one of many namespaces
        base = kOwnBase + QUuid::createUuid().toString(QUuid::Id128);
    const QString folder = place->folderOf(base);
    if (!wasHere && !isUsable(folder, place->folderOf(place->ownPath))) {
        ::rmdir(QFile::encodeName(folder).constData());
        return openProcessTree(runFolder);
    }
    if (!runFolder.isEmpty() && !wasHere)
        rememberBase(runFolder, base);
    return std::make_unique<ControlGroups>(*place, base, isMachinesTop, wasHere);
}

} // namespace qd::units
