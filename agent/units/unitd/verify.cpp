// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/unitd/verify.h"

#include "agent/units/driver/cgroups/resource_groups.h"
#include "agent/units/driver/exec/plan.h"
#include "agent/units/driver/exec/users.h"
#include "agent/units/driver/unit_folders.h"
#include "agent/units/engine/builtin_units.h"
#include "agent/units/engine/options/loader.h"
#include "agent/units/unitd/machine_facts.h"
#include "shared/formats/unitfile/unit_name.h"

#include <QFileInfo>

namespace qd::units {

namespace {

/// Does nothing: reading a file changes nothing on a machine.
class NoHands final : public Driver {
public:
    Result<qint32> spawn(const SpawnRequest &) override
    {
        return fail(
            code::unsupported, QStringLiteral("processes are not started during verification"));
    }
    bool signalProcess(qint32, int) override { return false; }
    bool signalGroup(const QString &, int, const QList<qint32> &) override { return false; }
    QList<qint32> processes(const QString &) const override { return {}; }
    QList<qint32> daemons(const QString &) const override { return {}; }
    bool canNotify() const override { return true; }
    void releaseGroup(const QString &) override {}
    MachineSizes sizes() const override { return machineSizes(); }
    void armTimer(const QString &, qint64) override {}
    void cancelTimer(const QString &) override {}
    void wake() override {}
    bool test(const Condition &) const override { return true; }
    void watchPaths(const QString &, const QList<PathLine> &) override {}
    void unwatchPaths(const QString &) override {}
    void makeFolder(const QString &, uint) override {}
    void removeFolder(const QString &) override {}
    std::optional<UserInfo> user(const QString &nameOrId) const override
    {
        return findUser(nameOrId);
    }
};

/// "[FILE:LINE] words" of the journal as "FILE:LINE: words" of a compiler.
QString asCompilers(const QString &message)
{
    const qsizetype end = message.indexOf(QLatin1String("] "));
    if (!message.startsWith(u'[') || end < 0)
        return message;
    return message.mid(1, end - 1) + QStringLiteral(": ") + message.mid(end + 2);
}

bool isProgram(const QString &path, const QStringList &folders)
{
    const auto isExecutable = [](const QString &file) {
        const QFileInfo info(file);
        return info.isFile() && info.isExecutable();
    };
    if (path.contains(u'/'))
        return isExecutable(path);
    return std::any_of(folders.begin(), folders.end(), [&](const QString &folder) {
        return isExecutable(folder + u'/' + path);
    });
}

QList<ExecCommand> commandsOf(const Unit &unit)
{
    QList<ExecCommand> out;
    for (int kind = 0; kind < kExecKinds; ++kind)
        out += unit.service.of(ExecKind(kind));
    const bool areTheEngines = unit.type == UnitType::Mount || unit.type == UnitType::Swap;
    for (const QList<ExecCommand> &list : unit.commands) {
        if (!areTheEngines)
            out += list;
    }
    return out;
}

class Verifier {
public:
    explicit Verifier(const QStringList &unitPaths)
        : m_paths(unitPaths)
        , m_node(machineSpecifiers())
    {
    }

    void look(const QString &file)
    {
        const QFileInfo info(file);
        const QString name = info.fileName();
        if (!unitfile::isValidName(name))
            return fatal(
                QStringLiteral("Failed to prepare filename %1: Invalid argument").arg(file));
        if (!info.isFile())
            return fatal(QStringLiteral("Failed to load %1: No such file or directory").arg(file));
        // Of a template, any instance.
        const bool isTemplate = unitfile::nameKind(name) == unitfile::NameKind::Template;
        Unit unit;
        unit.id = isTemplate ? unitfile::instanceOf(name, QStringLiteral("test-instance")) : name;
        unit.type = unitTypeOf(unit.id);
        const UnitFolders source(QStringList{info.absolutePath()} + m_paths);
        const Loaded loaded = loadUnit(unit, source.find(unit.id), m_node, m_hands, {});
        for (const QString &message : loaded.messages)
            m_out.lines.append(asCompilers(message));
        noteExtensions(unit);
        if (unit.load != LoadState::Loaded)
            return fatal(unit.loadError.message);
        lookAtCommands(unit);
        lookAtDependencies(unit, loaded, source);
    }
    const Verdict &verdict() const { return m_out; }

private:
    void fatal(const QString &line)
    {
        m_out.lines.append(line);
        m_out.isFatal = true;
    }

    /// What the engine does and systemd does not (D4).
    void noteExtensions(const Unit &unit)
    {
        for (const unitfile::Option &option : unit.options) {
            if (option.section == u"Service" && option.name == u"ExecStopPre")
                m_out.lines.append(QStringLiteral("%1:%2: ExecStopPre= in section 'Service' is not "
                                                  "a systemd option; it runs before ExecStop=.")
                                       .arg(unit.fragmentPath)
                                       .arg(option.line));
        }
    }

    void lookAtCommands(const Unit &unit)
    {
        for (const ExecCommand &command : commandsOf(unit)) {
            const QString &path = command.command.path;
            if (!command.command.ignoreFailure && !isProgram(path, programFolders(unit.exec)))
                fatal(QStringLiteral("%1: Command %2 is not executable: No such file or directory")
                          .arg(unit.id, path));
        }
    }

    void lookAtDependencies(const Unit &unit, const Loaded &loaded, const UnitFolders &source)
    {
        for (const WantedDependency &wanted : loaded.dependencies) {
            const bool isNeeded = wanted.kind == Dependency::Requires ||
                                  wanted.kind == Dependency::BindsTo ||
                                  wanted.kind == Dependency::Requisite;
            const QString type = unitfile::nameType(wanted.unit);
            const bool needsFile = type != u"slice" && type != u"device" && type != u"mount";
            const bool isMissing =
                needsFile && findUnit(source, wanted.unit).state == FoundUnit::Missing;
            if (isMissing && isNeeded)
                fatal(QStringLiteral("%1: Failed to create %1/start: Unit %2 not found.")
                          .arg(unit.id, wanted.unit));
            else if (isMissing && wanted.kind == Dependency::Triggers)
                fatal(QStringLiteral("%1: service %2 not loaded, %3 cannot be started.")
                          .arg(unit.id, wanted.unit, unitfile::nameType(unit.id)));
        }
        const QString instance = unitfile::nameStem(unit.id) + QStringLiteral("@x.service");
        if (unit.type == UnitType::Socket && unit.socket.accept &&
            findUnit(source, instance).state == FoundUnit::Missing)
            fatal(QStringLiteral("%1: service %2 not loaded, socket cannot be started.")
                      .arg(unit.id, instance));
    }

    QStringList m_paths;
    unitfile::SpecifierContext m_node;
    NoHands m_hands;
    Verdict m_out;
};

} // namespace

Verdict verifyFiles(const QStringList &files, const QStringList &unitPaths)
{
    Verifier verifier(unitPaths);
    for (const QString &file : files)
        verifier.look(file);
    return verifier.verdict();
}

} // namespace qd::units
