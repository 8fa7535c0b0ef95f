// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/offline/demo_node_units.h"

#include "console/client/offline/data_set.h"
#include "console/client/offline/demo_data.h"

#include <algorithm>

namespace qd::demo {

DemoEngine DemoEngine::make(const QString &kind)
{
    const DataSet source = DataSet::builtIn(kind);
    const auto units = decodeRecords<NodeUnit>(source.rows(QStringLiteral("nodeUnits")));
    DemoEngine out;
    bool isNumber = false;
    const int count = kind.toInt(&isNumber);
    for (int i = 0; i < count; ++i) {
        NodeUnit unit = units.at(i % units.size());
        unit.name = QStringLiteral("load-%1.").arg(i, 6, 10, QLatin1Char('0')) +
                    unit.name.section(u'.', -1);
        unit.job.clear();
        out.units.append(unit);
    }
    if (isNumber)
        return out;
    out.units = units;
    out.jobs = decodeRecords<NodeJob>(source.rows(QStringLiteral("nodeJobs")));
    out.links = decodeRecords<UnitLinks>(source.rows(QStringLiteral("nodeUnitLinks")));
    return out;
}

const NodeUnit *DemoEngine::unit(const QString &name) const
{
    const auto found = std::find_if(
        units.begin(), units.end(), [&name](const NodeUnit &one) { return one.name == name; });
    return found == units.end() ? nullptr : &*found;
}

NodeUnit *DemoEngine::unit(const QString &name)
{
    const auto found = std::find_if(
        units.begin(), units.end(), [&name](const NodeUnit &one) { return one.name == name; });
    return found == units.end() ? nullptr : &*found;
}

QList<NodeProcess> DemoEngine::processes(const QString &name, int second) const
{
    const NodeUnit *unit = this->unit(name);
    QList<NodeProcess> out;
    if (!unit || unit->mainPid <= 0)
        return out;
    const QString program = name.section(u'.', 0, 0).section(u'@', 0, 0);
    const auto add = [&](int pid, int parent, const QString &command, const QString &user) {
        NodeProcess process;
        process.pid = unit->mainPid + pid;
        process.id = QString::number(process.pid);
        process.parent = parent < 0 ? 1 : unit->mainPid + parent;
        process.unit = name;
        process.name = program.left(15);
        process.command = command;
        process.user = user;
        process.state = QStringLiteral("S");
        process.threads = 1 + pid % 3;
        process.cpuPercent = double(qHash(second * 31 + pid) % 160) / 10;
        process.cpuMs = 1'200 + second * 80;
        process.memory = (9 + pid * 3) * 1'048'576LL;
        out.append(process);
    };
    add(0, -1, QStringLiteral("/usr/sbin/%1 -D").arg(program), QStringLiteral("root"));
    // In this fixture, pid and parent are offsets from the main PID.
    const QCborValue children = DataSet::builtIn().fixture("childProcesses");
    for (const NodeProcess &child : decodeRecords<NodeProcess>(children[program].toArray()))
        add(child.pid, child.parent, child.command, child.user);
    return out;
}

UnitUse DemoEngine::use(const QString &name, int second) const
{
    UnitUse out;
    out.name = name;
    out.at = DemoData::moment().addSecs(second);
    out.byGroup = true;
    out.tasks = 0;
    for (const NodeProcess &process : processes(name, second)) {
        out.tasks += process.threads;
        out.cpuPercent = qMax(0.0, out.cpuPercent) + process.cpuPercent;
        out.cpuMs = qMax<qint64>(0, out.cpuMs) + process.cpuMs;
        out.memory = qMax<qint64>(0, out.memory) + process.memory * (90 + second % 20) / 100;
    }
    if (out.tasks > 0) {
        out.readRate = second % 17 == 0 ? 310'000 : double(qHash(second) % 9'000);
        out.writeRate = double(qHash(second * 7) % 60'000);
    }
    return out;
}

UnitText DemoEngine::fileOf(const QString &name) const
{
    const NodeUnit *unit = this->unit(name);
    const QString path = QStringLiteral("/lib/systemd/system/") + name;
    const QString program = name.section(u'.', 0, 0);
    const QString text = substitute(
        DataSet::builtIn().fixture("nodeUnitFile").toString(),
        {{QStringLiteral("description"), unit ? unit->description : QString()},
         {QStringLiteral("program"), program}});
    return {path, text, QStringLiteral("shipped")};
}

UnitText DemoEngine::textAt(const QString &path) const
{
    const auto text = texts.constFind(path);
    if (text == texts.constEnd())
        return {path, {}, {}};
    return {path, *text, QString::number(qHash(*text), 16)};
}

void DemoEngine::write(const QString &path, const QString &text)
{
    if (text.isEmpty())
        texts.remove(path);
    else
        texts.insert(path, text);
}

QCborMap DemoEngine::properties(const NodeUnit &unit)
{
    QCborMap out{{QStringLiteral("Id"), unit.name}, {QStringLiteral("LoadState"), unit.loadState}};
    if (!unit.fileState.isEmpty())
        out.insert(
            QStringLiteral("FragmentPath"),
            QStringLiteral("/lib/systemd/system/%1").arg(unit.name));
    if (unit.mainPid > 0) {
        out.insert(QStringLiteral("MemoryCurrent"), QString::number(unit.mainPid * 9'031LL));
        out.insert(QStringLiteral("TasksCurrent"), QString::number(unit.mainPid % 9 + 1));
        out.insert(
            QStringLiteral("ControlGroup"), QStringLiteral("/system.slice/%1").arg(unit.name));
        out.insert(
            QStringLiteral("Documentation"),
            QStringLiteral("man:%1(8)").arg(unit.name.section(u'.', 0, 0)));
    }
    if (unit.activeState == QLatin1String("failed"))
        out.insert(QStringLiteral("Result"), QStringLiteral("exit-code"));
    return out;
}

bool DemoEngine::act(const QString &verb, const QString &name)
{
    NodeUnit *row = unit(name);
    if (!row)
        return false;
    const bool starts = verb == QLatin1String("start") || verb == QLatin1String("restart");
    if (starts || verb == QLatin1String("stop") || verb == QLatin1String("reset-failed")) {
        row->activeState = starts ? QStringLiteral("active") : QStringLiteral("inactive");
        row->subState = starts ? QStringLiteral("running") : QStringLiteral("dead");
        row->mainPid = starts ? 4'242 : 0;
        row->since = DemoData::moment();
    } else if (verb == QLatin1String("enable")) {
        row->fileState = QStringLiteral("enabled");
    } else if (verb == QLatin1String("disable") || verb == QLatin1String("unmask")) {
        row->fileState = QStringLiteral("disabled");
    } else if (verb == QLatin1String("mask")) {
        row->fileState = QStringLiteral("masked");
    }
    return true;
}

} // namespace qd::demo
