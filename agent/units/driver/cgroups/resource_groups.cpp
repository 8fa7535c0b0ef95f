// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/cgroups/resource_groups.h"

#include "agent/units/driver/cgroups/bpf_filters.h"
#include "agent/units/driver/cgroups/device_numbers.h"
#include "shared/base/log.h"

#include "shared/os/cgroup.h"
#include "shared/os/files.h"
#include "shared/os/mounts.h"
#include "shared/os/proc.h"
#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QUuid>
#include <cerrno>
#include <cstring>
#include <unistd.h>

namespace qd::units {

namespace {

QByteArray readText(const QString &path)
{
    return readOrEmpty(path).trimmed();
}

/// 0, or an error's number.
int writeText(const QString &path, const QByteArray &text)
{
    // An empty write is ignored.
    return writeKernelFile(path, text.isEmpty() ? QByteArray("\n") : text) ? 0 : errno;
}

void removeSlices(const QString &folder)
{
    const QStringList slices =
        QDir(folder).entryList({QStringLiteral("*.slice")}, QDir::Dirs | QDir::NoDotAndDotDot);
    for (const QString &slice : slices)
        removeCgroupTree(folder + QLatin1Char('/') + slice);
}

QString parentOf(const QString &group)
{
    return group.section(QLatin1Char('/'), 0, -2);
}

bool isSlice(const QString &group)
{
    return group.endsWith(QLatin1String(".slice"));
}

/// There is no file for a unit without a group, nor for a controller that the machine lacks.
quint64 numberIn(const QString &path)
{
    bool ok = false;
    const quint64 number = path.isEmpty() ? 0 : readText(path).toULongLong(&ok);
    return ok ? number : unitfile::kInfinity;
}

/// What a unit asks for itself, without what units have that say nothing.
ResourceSettings askedFor(ResourceSettings resources)
{
    const ResourceSettings usual = defaultResources(machineSizes(), false);
    resources.cpuAccounting = resources.memoryAccounting = resources.tasksAccounting = false;
    resources.ioAccounting = resources.blockIoAccounting = false;
    resources.delegatedControllers.clear();
    if (resources.tasksMax == usual.tasksMax)
        resources.tasksMax = unitfile::kInfinity;
    return resources;
}

/// The engine's own name in hierarchies at whose top it is; it outlives a kill -9.
QString ownName(const QString &runFolder)
{
    const QString prefix = QStringLiteral("/quarterdeck-unitd-");
    const QString path = runFolder + QStringLiteral("/unitd.resources");
    const QString saved = runFolder.isEmpty() ? QString() : QString::fromLatin1(readText(path));
    if (saved.startsWith(prefix))
        return saved;
    const QString name = prefix + QUuid::createUuid().toString(QUuid::Id128);
    if (!runFolder.isEmpty() && !overwriteFile(path, name.toLatin1()))
        qCWarning(lcUnits).noquote() << "cannot write" << path;
    return name;
}

/// Whoever is in a group itself, the engine and what stands beside it, goes into another.
void moveAll(const QString &from, const QString &to)
{
    QDir().mkpath(to);
    moveCgroupProcesses(from, to);
}

/// "oom_kill 3" -> 3
quint64 endedIn(const QByteArray &events)
{
    return quint64(qMax(numberAfter(events, "oom_kill "), qint64(0)));
}

/// The folder of all groups in the unified hierarchy, if that one has the memory.
QString unifiedMemory(const QMap<Controller, ControllerPlace> &places)
{
    const ControllerPlace place = places.value(Controller::Memory);
    return place.unified ? place.folder : QString();
}

const QString kEnded = QStringLiteral("ended"); ///< the note: a number and a group, a line each

/// Whether groups can be made below a folder.
bool isUsable(const QString &folder)
{
    const QString probe = folder + QStringLiteral("/quarterdeck-probe");
    const bool made = QDir().mkpath(probe);
    ::rmdir(QFile::encodeName(probe).constData());
    return made;
}

AttributeFacts factsOfThisNode(bool isStarting)
{
    AttributeFacts facts;
    facts.starting = isStarting;
    facts.disk = diskNumbers;
    facts.devices = [](const QString &name) {
        return deviceMatches(name, readText(QStringLiteral("/proc/devices")));
    };
    return facts;
}

QStringList complaintsOfV1(const ResourceSettings &resources)
{
    QStringList complaints;
    for (const QString &option : optionsNeedingV2(resources))
        complaints.append(option + "= has no effect with cgroup v1.");
    return complaints;
}

} // namespace

QMap<QString, GroupPlace> findControllers(const QByteArray &cgroups, const QByteArray &mountInfo)
{
    QMap<QString, GroupPlace> out;
    for (const QByteArray &line : cgroups.split('\n')) {
        const QList<QByteArray> parts = line.split(':');
        if (parts.size() < 3 || parts.at(1).isEmpty() || parts.at(1).startsWith("name="))
            continue;
        for (const QByteArray &controller : parts.at(1).split(',')) {
            const auto place = findHierarchy(cgroups, mountInfo, controller);
            if (place)
                out.insert(QString::fromLatin1(controller), *place);
        }
    }
    return out;
}

ResourceGroups::ResourceGroups(
    QMap<Controller, ControllerPlace> places, QStringList ownFolders, Members members,
    QString unifiedFolder)
    : m_places(std::move(places))
    , m_ownFolders(std::move(ownFolders))
    , m_members(std::move(members))
    , m_unifiedFolder(std::move(unifiedFolder))
    , m_memory(unifiedMemory(m_places))
{
    for (const QString &folder : legacyFolders())
        removeSlices(folder);
}

ResourceGroups::~ResourceGroups()
{
    for (const QString &folder : legacyFolders())
        removeSlices(folder);
    for (const QString &folder : std::as_const(m_ownFolders))
        removeCgroupTree(folder);
}

QString ResourceGroups::description() const
{
    QStringList names;
    for (const ControllerPlace &place : m_places)
        names.append(place.name);
    return names.isEmpty() ? QStringLiteral("nothing") : names.join(QStringLiteral(", "));
}

QStringList ResourceGroups::legacyFolders() const
{
    QStringList out;
    for (const ControllerPlace &place : m_places) {
        if (!place.unified && !out.contains(place.folder)) // two may share a hierarchy
            out.append(place.folder);
    }
    return out;
}

/// With version 2 every group above has to hand the controller down. Where the engine itself is in
/// the way, it goes to a group of its own.
bool ResourceGroups::enable(const ControllerPlace &place, const QString &group) const
{
    const QStringList parts = parentOf(group).split(QLatin1Char('/'), Qt::SkipEmptyParts);
    QString folder = place.folder;
    for (qsizetype i = -1; i < parts.size(); ++i) {
        if (i >= 0)
            folder += QLatin1Char('/') + parts.at(i);
        const QString path = folder + QStringLiteral("/cgroup.subtree_control");
        if (readText(path).split(' ').contains(place.name.toLatin1()))
            continue;
        // Not only after EBUSY: a cgroup with processes accepts cpu and pids, but becomes a thread
        // root, whose children no process can enter.
        if (i < 0 && !readText(folder + QStringLiteral("/cgroup.procs")).isEmpty())
            moveAll(folder, folder + QStringLiteral("/init.scope"));
        if (writeText(path, '+' + place.name.toLatin1()) != 0)
            return false;
    }
    return true;
}

/// Units that began before a slice above them had a group here come into it now: they are not to
/// stand beside those that it divides.
bool ResourceGroups::make(const ControllerPlace &place, const QString &group)
{
    if (place.unified)
        return QDir().mkpath(place.folder + group) && enable(place, group);
    const bool isFirst = !QFileInfo::exists(place.folder + parentOf(group));
    if (!makeFolder(place, group))
        return false;
    if (!isFirst && !isSlice(group))
        return true;
    const QString slice = QLatin1Char('/') + group.section(QLatin1Char('/'), 1, 1) + u'/';
    for (const QString &other : std::as_const(m_known)) {
        if (!other.startsWith(slice) || other == group || QFileInfo::exists(place.folder + other) ||
            !QFileInfo::exists(place.folder + parentOf(other)) || !makeFolder(place, other))
            continue;
        for (const qint32 pid : m_members(other))
            writeText(
                place.folder + other + QStringLiteral("/cgroup.procs"), QByteArray::number(pid));
    }
    return true;
}

bool ResourceGroups::makeFolder(const ControllerPlace &place, const QString &group)
{
    const bool isMade = QDir().mkpath(place.folder + group);
    if (place.name == controllerName(Controller::Cpuset, false))
        m_sets.fill(place.folder + group);
    return isMade;
}

/// With version 1 it is the group with the limit that says when it is full.
void ResourceGroups::watchMemory(const QString &group, const QList<GroupAttribute> &written)
{
    const ControllerPlace place = m_places.value(Controller::Memory);
    const bool isLimited =
        std::any_of(written.begin(), written.end(), [](const GroupAttribute &one) {
            return one.file == u"memory.limit_in_bytes" && one.value != "-1";
        });
    if (isLimited)
        m_memory.add(place.folder + group);
    else if (!place.unified)
        m_memory.remove(place.folder + group);
}

void ResourceGroups::write(
    const QString &group, const GroupAttribute &attribute, bool isAsked, QStringList &complaints)
{
    const ControllerPlace place = m_places.value(attribute.controller);
    const QString folder = place.folder + group + QLatin1Char('/');
    const bool other = !attribute.orFile.isEmpty() && !QFileInfo::exists(folder + attribute.file);
    const QString file = other ? attribute.orFile : attribute.file;
    const QByteArray &value = other ? attribute.orValue : attribute.value;
    const bool isSet = attribute.controller == Controller::Cpuset && !place.unified;
    int error = isSet
                    ? m_sets.limit(
                          place.folder + group, file,
                          unitfile::parseCpuList(QString::fromLatin1(value)).value_or(QList<int>()))
                    : writeText(folder + file, value);
    // Linux 6.1 refuses to clear the cpuset of a populated cgroup. The full set is equivalent.
    if (error == ENOSPC && attribute.controller == Controller::Cpuset && value.isEmpty())
        error = writeText(
            folder + file,
            readText(
                file.endsWith(u"cpus") ? QStringLiteral("/sys/devices/system/cpu/possible")
                                       : QStringLiteral("/sys/devices/system/node/has_memory")));
    if (error != 0 && isAsked)
        complaints.append(QStringLiteral("Failed to set '%1' attribute on '%2' to '%3': %4")
                              .arg(
                                  file, group, QString::fromLatin1(value),
                                  QString::fromLocal8Bit(strerror(error))));
}

QStringList ResourceGroups::limit(const QString &group, const ResourceSettings &resources)
{
    QStringList complaints;
    if (group.isEmpty())
        return complaints; // of the engine's own place others decide
    if (!isSlice(group))
        m_known.insert(group);
    const ResourceSettings asked = askedFor(resources);
    AttributeFacts facts = factsOfThisNode(m_starting);
    const QList<GroupAttribute> before = m_written.value(group);
    const auto wasLimited = [&before](Controller controller) {
        return std::ranges::count(before, controller, &GroupAttribute::controller) > 0;
    };
    // With version 1 a slice that has a group shares it out among those of its units.
    const QString parent = parentOf(group);
    const QString &above = parent.isEmpty() ? group : parent;
    QList<GroupAttribute> now;
    QList<GroupAttribute> unlimited; // a kernel that lacks one of these files loses nothing
    QSet<Controller> failed;
    for (const bool unified : {false, true}) {
        facts.unified = unified;
        const QList<Controller> needed = neededControllers(resources, unified);
        QList<Controller> made;
        for (auto it = m_places.cbegin(); it != m_places.cend(); ++it) {
            if (it->unified != unified)
                continue;
            // What was limited before may have to be set free.
            if (!needed.contains(it.key()) && !wasLimited(it.key()) &&
                (unified || !QFileInfo::exists(it->folder + above)))
                continue;
            if (make(*it, group))
                made.append(it.key());
            else
                failed.insert(it.key());
        }
        now += groupAttributes(resources, made, facts);
        unlimited += groupAttributes({}, made, facts);
    }
    const auto isAsked = [&](Controller controller) {
        const bool unified = m_places.value(controller).unified;
        return neededControllers(asked, unified).contains(controller);
    };
    for (const GroupAttribute &attribute : takenBack(before, now))
        write(group, attribute, true, complaints);
    const QStringList reported = m_unenforced.take(group);
    for (const GroupAttribute &attribute : std::as_const(now)) {
        if (!before.contains(attribute) || !reported.isEmpty() ||
            attribute.controller == Controller::Devices)
            write(
                group, attribute, isAsked(attribute.controller) && !unlimited.contains(attribute),
                complaints);
    }
    m_written.insert(group, now);
    watchMemory(group, now);
    // Where a controller is in neither hierarchy, it is named as the kernel's of today.
    for (const Controller controller : neededControllers(asked, false)) {
        if (m_places.contains(controller) ? failed.contains(controller)
                                          : controller != Controller::Devices) // see filter()
            complaints.append(
                QStringLiteral("Controller '%1' is not available here, its limits have no effect.")
                    .arg(controllerName(controller, false)));
    }
    if (m_places.isEmpty() || !m_places.first().unified)
        complaints += complaintsOfV1(resources);
    complaints += filter(group, resources, facts);

    if (!complaints.isEmpty())
        m_unenforced.insert(group, complaints);
    complaints.removeIf([&reported](const QString &text) { return reported.contains(text); });
    return complaints;
}

/// Applies the limits that need BPF programs, and returns what cannot be done.
QStringList ResourceGroups::filter(
    const QString &group, const ResourceSettings &resources, const AttributeFacts &facts)
{
    const bool hasController = m_places.contains(Controller::Devices); // of cgroup v1
    const auto devices = hasController ? std::nullopt : allowedDevices(resources, facts);
    const QString directory = m_unifiedFolder.isEmpty() ? QString() : m_unifiedFolder + group;
    if (!directory.isEmpty() && (devices || !resources.addresses.passesAll()))
        QDir().mkpath(directory); // a failure shows in the next step

    QStringList complaints;
    if (const auto done = filterAddresses(directory, resources.addresses); !done)
        complaints += "IPAddressDeny= is not enforced: " + done.error().text();
    if (const auto done = filterDevices(directory, devices); !done)
        complaints += "DevicePolicy= and DeviceAllow= are not enforced: " + done.error().text();
    return complaints;
}

std::vector<int> ResourceGroups::entries(const QString &group, Entrant who, bool isRealtime) const
{
    std::vector<int> out;
    for (const QString &folder : legacyFolders()) {
        if (isRealtime && folder == m_places.value(Controller::Cpu).folder)
            continue;
        const int file = openEntrance(folder + group, false, who);
        if (file >= 0)
            out.push_back(file);
    }
    return out;
}

void ResourceGroups::takeIn(const QString &group, const QList<qint32> &pids) const
{
    for (const QString &folder : legacyFolders()) {
        const QString own = folder + group;
        if (!QFileInfo::exists(own))
            continue;
        QList<qint32> inside;
        collectProcesses(own, inside);
        for (const qint32 pid : pids) {
            if (!inside.contains(pid))
                writeText(own + QStringLiteral("/cgroup.procs"), QByteArray::number(pid));
        }
    }
}

void ResourceGroups::release(const QString &group)
{
    if (group.isEmpty())
        return;
    m_known.remove(group);
    m_unenforced.remove(group);
    m_written.remove(group);
    m_ended.remove(group);
    m_memory.remove(m_places.value(Controller::Memory).folder + group);
    m_sets.forget(m_places.value(Controller::Cpuset).folder + group);
    for (const QString &folder : legacyFolders())
        removeCgroupTree(folder + group);
}

/// As the kernel counts them.
quint64 ResourceGroups::endedOf(const QString &group) const
{
    const ControllerPlace place = m_places.value(Controller::Memory);
    return endedIn(readText(
        place.folder + group +
        (place.unified ? QStringLiteral("/memory.events")
                       : QStringLiteral("/memory.oom_control"))));
}

void ResourceGroups::keep(const QString &folder)
{
    for (const QByteArray &line : m_notes.open(folder).value(kEnded).split('\n')) {
        const qsizetype space = line.indexOf(' ');
        if (space > 0)
            m_ended.insert(QString::fromUtf8(line.mid(space + 1)), line.left(space).toULongLong());
    }
    m_noted = m_ended;
}

void ResourceGroups::note()
{
    if (m_noted == m_ended)
        return;
    m_noted = m_ended;
    QByteArray text;
    for (auto it = m_ended.cbegin(); it != m_ended.cend(); ++it)
        text += QByteArray::number(*it) + ' ' + it.key().toUtf8() + '\n';
    m_notes.write(kEnded, text);
}

void ResourceGroups::forgetOld()
{
    m_ended.removeIf(
        [this](QHash<QString, quint64>::iterator one) { return endedOf(one.key()) < one.value(); });
}

QStringList ResourceGroups::shortOfMemory(const QString &group)
{
    const ControllerPlace place = m_places.value(Controller::Memory);
    const auto hasMore = [&](const QString &one) {
        const quint64 count = endedOf(one);
        const bool isMore = count > m_ended.value(one);
        if (isMore)
            m_ended.insert(one, count);
        return isMore;
    };
    // The unified hierarchy counts together: most of what its top tells is no end of a process.
    if (place.folder.isEmpty() || (group.isEmpty() && place.unified && !hasMore(QString())))
        return {};
    QStringList out = group.isEmpty() ? m_known.values() : QStringList{group};
    out.removeIf([&](const QString &one) { return !hasMore(one); });
    return out;
}

ResourceUse ResourceGroups::use(const QString &group) const
{
    ResourceUse out;
    const auto fileOf = [&](Controller controller, const char *legacy, const char *unified) {
        const auto place = m_places.constFind(controller);
        if (place == m_places.cend() || group.isEmpty())
            return QString();
        return place->folder + group + QLatin1Char('/') +
               QLatin1String(place->unified ? unified : legacy);
    };
    out.memory = numberIn(fileOf(Controller::Memory, "memory.usage_in_bytes", "memory.current"));
    out.tasks = numberIn(fileOf(Controller::Tasks, "pids.current", "pids.current"));
    const QString time = fileOf(Controller::CpuAccounting, "cpuacct.usage", "cpu.stat");
    if (!time.endsWith(QLatin1String("cpu.stat"))) {
        out.cpuNs = numberIn(time);
        return out;
    }
    if (const qint64 us = numberAfter(readText(time), "usage_usec "); us >= 0)
        out.cpuNs = quint64(us) * 1000;
    return out;
}

std::unique_ptr<ResourceGroups> openResourceGroups(
    const QString &runFolder, const QString &unifiedFolder, bool apart,
    ResourceGroups::Members members)
{
    QMap<Controller, ControllerPlace> places;
    QStringList own;
    const QByteArray groups = procFile(getpid(), "cgroup");
    const QByteArray mounts = os::readMountInfo();
    const auto legacy = findControllers(groups, mounts);
    const auto tracking = findGroupPlace(groups, mounts);
    if (apart && !unifiedFolder.isEmpty()) { // no service manager has delegated any controller
        for (const char *controller : {"+memory", "+pids", "+cpu", "+cpuset", "+io"})
            writeText(unifiedFolder + QStringLiteral("/../cgroup.subtree_control"), controller);
    }
    const QList<QByteArray> unified =
        unifiedFolder.isEmpty()
            ? QList<QByteArray>()
            : readText(unifiedFolder + QStringLiteral("/cgroup.controllers")).split(' ');
    for (int i = 0; i < kControllers; ++i) {
        const auto controller = Controller(i);
        const QString name = controllerName(controller, true);
        const QString old = controllerName(controller, false);
        if (const auto place = legacy.constFind(old); place != legacy.cend()) {
            QString folder = place->folderOf(place->ownPath);
            // A place that it does not have to itself: where another path tracks its processes,
            // this one is that of a whole slice.
            const bool isShared = tracking && tracking->ownPath != place->ownPath;
            const bool isOwn =
                apart || isShared || QFile::exists(folder + QStringLiteral("/release_agent"));
            if (isOwn)
                folder = place->folderOf(place->ownPath + ownName(runFolder));
            QDir().mkpath(folder);
            if (!isUsable(folder))
                continue;
            if (isOwn && !own.contains(folder))
                own.append(folder);
            places.insert(controller, {false, old, folder});
        } else if (!name.isEmpty() && unified.contains(name.toLatin1())) {
            places.insert(controller, {true, name, unifiedFolder});
        } else if (controller == Controller::CpuAccounting && !unifiedFolder.isEmpty()) {
            places.insert(controller, {true, QStringLiteral("cpu"), unifiedFolder});
        }
    }
    return std::make_unique<ResourceGroups>(
        std::move(places), own, std::move(members), unifiedFolder);
}

MachineSizes machineSizes()
{
    static const MachineSizes sizes = [] {
        MachineSizes out;
        out.memory = quint64(sysconf(_SC_PHYS_PAGES)) * quint64(sysconf(_SC_PAGE_SIZE));
        for (const char *path :
             {"/proc/sys/kernel/pid_max", "/proc/sys/kernel/threads-max",
              "/sys/fs/cgroup/pids.max"})
            out.tasks = std::min(out.tasks, numberIn(QLatin1String(path)));
        out.countsTimeCheaply = QFile::exists(QStringLiteral("/sys/fs/cgroup/cgroup.controllers"));
        const QDir nodes(QStringLiteral("/sys/devices/system/node"));
        for (const QString &name : nodes.entryList({QStringLiteral("node*")}, QDir::Dirs))
            out.memoryNodes = std::max(out.memoryNodes, name.mid(4).toInt() + 1);
        return out;
    }();
    return sizes;
}

} // namespace qd::units
