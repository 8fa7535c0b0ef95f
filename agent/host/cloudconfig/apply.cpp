// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/cloudconfig/apply.h"

#include "agent/host/cloudconfig/accounts.h"
#include "agent/host/cloudconfig/files.h"
#include "agent/host/cloudconfig/path_writer.h"
#include "shared/base/random.h"

#include "shared/os/files.h"
#include <QRegularExpression>

namespace qd::cloudconfig {

namespace {

Result<void> writeFile(const QString &root, const FileWrite &file)
{
    const auto owner = ownerOf(file.owner);
    if (!owner)
        return fail(owner.error().during(root + file.path));
    return replaceFile(root, file.path, file.content, file.mode, *owner);
}

/// On CoreOS, /bin/sh is Bash, and scripts rely on that.
QStringList scriptCommand(const QByteArray &script, const QString &path)
{
    static const QRegularExpression shell(QStringLiteral(R"(^#!\s*(?:/usr)?/bin/sh(?:\s+(.*))?$)"));
    const auto match = shell.match(QString::fromUtf8(script.left(script.indexOf('\n'))));
    if (!match.hasMatch())
        return {path};
    return QStringList{"/bin/bash"} + match.captured(1).split(u' ', Qt::SkipEmptyParts) +
           QStringList{path};
}

bool hasFailed(const QString &jobResult)
{
    return jobResult == u"failed" || jobResult == u"timeout" || jobResult == u"dependency" ||
           jobResult == u"assert";
}

/// One run over a plan.
class Run {
public:
    Run(const QString &root, UnitEngine &engine, const std::function<void(const QString &)> &say)
        : m_root(root)
        , m_engine(engine)
        , m_say(say)
        , m_paths(root)
    {
    }
    Result<void> hostName(const QString &name);
    Result<void> user(const UserChange &user);
    Result<void> keys(const Plan &plan, const QString &keySet);
    Result<void> file(FileWrite file);
    Result<void> path(const PathChange &change);
    Result<void> unit(const UnitChange &unit);
    Result<void> startBootUnits(QStringList units);
    Result<void> finish(const QList<UnitCommand> &commands);
    Result<void> script(const QByteArray &text, const QString &name);

private:
    Result<void> unitFiles(const UnitChange &unit);
    Result<void> command(const UnitCommand &command);
    Result<void> skipIfAbsent(const QString &unit, const Error &error);

    const QString &m_root;
    UnitEngine &m_engine;
    const std::function<void(const QString &)> &m_say;
    PathWriter m_paths;
    QStringList m_skippedUnits;
    bool m_written = false;       ///< something that the engine must read
    bool m_wroteUnitPath = false; ///< write_files may have changed a unit or drop-in
    QStringList m_skippedUsers{QStringLiteral("core")}; ///< below a root, these may not exist
};

Result<void> Run::hostName(const QString &name)
{
    if (name.isEmpty())
        return {};
    const QByteArray bytes = name.toLatin1();
    if (m_root.isEmpty() && sethostname(bytes.constData(), size_t(bytes.size())) != 0)
        return errnoFailure(QStringLiteral("Cannot set the host name"));
    if (m_root.isEmpty())
        m_say(QStringLiteral("Set hostname to %1").arg(name));
    return file({QStringLiteral("/etc/hostname"), bytes + '\n', 0644, {}});
}

Result<void> Run::user(const UserChange &user)
{
    if (m_root.isEmpty())
        return ensureUser(user, m_say);
    m_say(QStringLiteral("Not creating user '%1' because of -root").arg(user.name));
    m_skippedUsers << user.name << user.primaryGroup << user.groups;
    return {};
}

Result<void> Run::keys(const Plan &plan, const QString &keySet)
{
    Result<void> outcome;
    for (auto it = plan.sshKeys.cbegin(); it != plan.sshKeys.cend(); ++it) {
        const QString &name = it.key();
        const auto authorize = [&]() -> Result<void> {
            // Any other missing home may be on a file system that is not mounted.
            const auto user = std::ranges::find(plan.users, name, &UserChange::name);
            if (!it->isEmpty() && user != plan.users.end() &&
                (user->noCreateHome || user->isSystem))
                QD_TRY(ensureHomeForKeys(name, m_say));
            return authorizeKeys(name, keySet, *it, m_say);
        };
        if (!m_root.isEmpty()) {
            m_say(QStringLiteral("Not authorizing SSH keys for '%1' because of -root").arg(name));
        } else if (!userExists(name)) {
            m_say(QStringLiteral(
                      "warning: skipping SSH keys: user '%1' does not exist; add it to \"users\"")
                      .arg(name));
        } else if (const auto good = authorize(); !good) {
            outcome = fail(good.error().during(
                QStringLiteral("Cannot authorize SSH keys for '%1'").arg(name)));
            m_say(outcome.error().text());
        } else {
            m_say(QStringLiteral("Authorized SSH keys for %1 user").arg(name));
        }
    }
    return outcome;
}

Result<void> Run::file(FileWrite file)
{
    m_wroteUnitPath = m_wroteUnitPath || file.path.contains(QLatin1String("/systemd/system/"));
    m_say(QStringLiteral("Writing file to \"%1\"").arg(file.path));
    if (!m_root.isEmpty() && m_skippedUsers.contains(file.owner.section(u':', 0, 0)) &&
        !ownerOf(file.owner))
        m_say(QStringLiteral("Not setting the owner '%1' because of -root")
                  .arg(std::exchange(file.owner, {})));
    return writeFile(m_root, file);
}

Result<void> Run::path(const PathChange &change)
{
    m_written = m_written || change.path.contains(QLatin1String("/systemd/system/"));
    m_say(QStringLiteral("Writing \"%1\"").arg(change.path));
    auto owner = ownerFor(change);
    if (!owner && !m_root.isEmpty() &&
        (m_skippedUsers.contains(change.user) || m_skippedUsers.contains(change.group))) {
        m_say(QStringLiteral("Not setting its owner because of -root"));
        owner = Owner();
    }
    const auto done = owner ? m_paths.write(change, *owner) : fail(owner.error());
    return done ? done : fail(done.error().during(QStringLiteral("Cannot write ") + change.path));
}

Result<void> Run::startBootUnits(QStringList units)
{
    units.removeIf([this](const QString &unit) { return m_skippedUnits.contains(unit); });
    if (units.isEmpty())
        return {};
    const QString names = units.join(u", ");
    QD_TRY_ASSIGN(result, m_engine.startTogether(units));
    if (hasFailed(*result))
        m_say(QStringLiteral("error: not all of these started: %1; see systemctl --failed")
                  .arg(names));
    m_say(QStringLiteral("Result of starting %1: %2").arg(names, *result));
    return {};
}

Result<void> Run::script(const QByteArray &text, const QString &name)
{
    if (text.isEmpty())
        return {};
    const QString directory = QStringLiteral("/var/lib/coreos-cloudinit/scripts/");
    const QByteArray unit = "coreos-cloudinit-" + SystemRandom::bytes(6).toHex() + ".service";
    auto written = file({directory + name + QStringLiteral(".script"), text, 0700, {}});
    if (written)
        written = file({directory + QStringLiteral("unit-name"), unit + '\n', 0644, {}});
    if (!written)
        return written;
    const QString unitName = QString::fromLatin1(unit);
    m_say(QStringLiteral("Creating transient systemd unit '%1'").arg(unitName));
    const auto result = m_engine.startTransient(
        unitName, scriptCommand(text, directory + name + QStringLiteral(".script")));
    if (!result)
        return fail(result.error().during(unitName));
    m_say(QStringLiteral("Result of \"start\" on \"%1\": %2").arg(unitName, *result));
    return {};
}

Result<void> Run::unitFiles(const UnitChange &unit)
{
    const QString path = unit.folder() + u'/' + unit.name;
    if (unit.content) {
        m_say(QStringLiteral("Writing unit \"%1\" to filesystem").arg(unit.name));
        if (const auto good = writeFile(m_root, {path, *unit.content, 0644, {}}); !good)
            return good;
        m_written = true;
    }
    for (const DropIn &dropIn : unit.dropIns) {
        m_say(QStringLiteral("Writing drop-in unit \"%1\" to filesystem").arg(dropIn.name));
        const FileWrite file{path + QStringLiteral(".d/") + dropIn.name, dropIn.content, 0644, {}};
        if (const auto good = writeFile(m_root, file); !good)
            return good;
        m_written = true;
    }
    return {};
}

Result<void> Run::unit(const UnitChange &unit)
{
    if (unit.unmask) {
        m_say(QStringLiteral("Unmasking unit file \"%1\"").arg(unit.name));
        QD_TRY(m_engine.unmask(unit.name, false));
    }
    if (const auto good = unitFiles(unit); !good)
        return good;
    if (unit.isNetwork())
        return {}; // networkd reads it; command and enable mean nothing
    m_written = m_written || unit.mask || unit.runtime || unit.unmask || unit.disable;
    Result<void> done;
    if (unit.mask) {
        m_say(QStringLiteral("Masking unit file \"%1\"").arg(unit.name));
        done = m_engine.mask(unit.name, unit.runtime);
    } else if (unit.runtime) {
        m_say(QStringLiteral("Ensuring runtime unit file \"%1\" is unmasked").arg(unit.name));
        done = m_engine.unmask(unit.name, true);
    }
    if (done && unit.disable) {
        m_say(QStringLiteral("Disabling unit file \"%1\"").arg(unit.name));
        done = m_engine.disable(unit.name);
    }
    if (done && unit.enable) {
        m_say(QStringLiteral("Enabling unit file \"%1\"").arg(unit.name));
        done = m_engine.enable(unit.name, unit.runtime);
        m_written = true;
    }
    if (!done && done.error().code == code::unsupported) {
        m_say(
            QStringLiteral("warning: %1 is generated and cannot be enabled; use \"command: start\"")
                .arg(unit.name));
        return {};
    }
    return done ? done : skipIfAbsent(unit.name, done.error());
}

Result<void> Run::skipIfAbsent(const QString &unit, const Error &error)
{
    if (error.code != code::notFound)
        return fail(error);
    m_skippedUnits.append(unit);
    m_say(QStringLiteral("warning: skipping %1: %2").arg(unit, error.text()));
    return {};
}

Result<void> Run::command(const UnitCommand &command)
{
    const auto &[verb, unit] = command;
    m_say(QStringLiteral("Calling unit command \"%1\" on \"%2\"'").arg(verb, unit));
    const auto result = m_engine.run(verb, unit);
    if (!result) {
        const auto skipped = skipIfAbsent(unit, result.error());
        return skipped ? skipped : fail(result.error().during(unit));
    }
    if (hasFailed(*result))
        m_say(QStringLiteral("error: cannot %1 %2; see journalctl -u %2").arg(verb, unit));
    m_say(QStringLiteral("Result of \"%1\" on \"%2\": %3").arg(verb, unit, *result));
    return {};
}

Result<void> Run::finish(const QList<UnitCommand> &commands)
{
    if (m_written || (m_wroteUnitPath && !commands.isEmpty())) {
        if (const auto good = m_engine.reload(); !good)
            return good;
    }
    for (qsizetype i = 0; i < commands.size(); ++i) {
        if (const auto good = command(commands[i]); !good) {
            for (const UnitCommand &skipped : commands.mid(i + 1))
                m_say(QStringLiteral("Skipping \"%1\" on \"%2\"").arg(skipped.verb, skipped.unit));
            return good;
        }
    }
    return {};
}

} // namespace

Result<void> apply(
    const Plan &plan, const QString &root, UnitEngine &engine,
    const std::function<void(const QString &)> &say, const QString &keySet)
{
    for (const QString &remark : plan.remarks)
        say(remark);
    for (const Finding &finding : plan.findings)
        say(finding.text());
    Run run(root, engine, say);
    if (const auto good = run.hostName(plan.hostName); !good)
        return good;
    for (const UserChange &user : plan.users) {
        if (const auto good = run.user(user); !good)
            return fail(good.error().during(QStringLiteral("user '%1'").arg(user.name)));
    }
    // A user can obstruct keys and appends in a home directory, so neither stops the other steps.
    auto deferred = run.keys(plan, keySet);
    for (const FileWrite &file : plan.files) {
        if (const auto good = run.file(file); !good)
            return good;
    }
    for (const PathChange &change : plan.paths) {
        const auto written = run.path(change);
        if (!written && (change.kind != PathChange::Kind::File || change.content))
            return written;
        if (!written) {
            say("error: " + written.error().text());
            deferred = written;
        }
    }
    for (const UnitChange &unit : plan.units) {
        if (const auto good = run.unit(unit); !good)
            return fail(good.error().during(unit.name));
    }
    auto done = run.finish(plan.commands());
    if (done)
        done = run.startBootUnits(plan.bootUnits);
    if (done)
        done = run.script(plan.script, keySet);
    return done ? deferred : done;
}

} // namespace qd::cloudconfig
