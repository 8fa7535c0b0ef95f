// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/unit_act.h"

#include "agent/host/nodeunits/engine_rows.h"
#include "shared/formats/unitfile/unit_name.h"

#include <QCborArray>
#include <algorithm>

namespace qd::nodeunits {

namespace {

const QString kJob = QStringLiteral("job");

enum class Kind {
    Job,   ///< makes one, of the unit that it names
    Files, ///< changes links of unit files; afterwards the engine reads its files anew
    Plain, ///< nothing comes back
};

struct Verb {
    const char *name;
    const char *method; ///< the manager's
    Kind kind;
    const char *mode = "replace";
    const char *unit = nullptr;  ///< the verb's own, whatever the call names
    const char *ofAll = nullptr; ///< the method for a call that names none
};

constexpr Verb kVerbs[] = {
    {"start", "StartUnit", Kind::Job},
    {"stop", "StopUnit", Kind::Job},
    {"restart", "RestartUnit", Kind::Job},
    {"try-restart", "TryRestartUnit", Kind::Job},
    {"reload", "ReloadUnit", Kind::Job},
    {"reload-or-restart", "ReloadOrRestartUnit", Kind::Job},
    {"try-reload-or-restart", "ReloadOrTryRestartUnit", Kind::Job},
    {"isolate", "StartUnit", Kind::Job, "isolate"},
    {"poweroff", "StartUnit", Kind::Job, "replace-irreversibly", "poweroff.target"},
    {"reboot", "StartUnit", Kind::Job, "replace-irreversibly", "reboot.target"},
    {"halt", "StartUnit", Kind::Job, "replace-irreversibly", "halt.target"},
    {"suspend", "StartUnit", Kind::Job, "replace-irreversibly", "suspend.target"},
    {"hibernate", "StartUnit", Kind::Job, "replace-irreversibly", "hibernate.target"},
    {"enable", "EnableUnitFiles", Kind::Files},
    {"disable", "DisableUnitFiles", Kind::Files},
    {"reenable", "ReenableUnitFiles", Kind::Files},
    {"preset", "PresetUnitFiles", Kind::Files},
    {"mask", "MaskUnitFiles", Kind::Files},
    {"unmask", "UnmaskUnitFiles", Kind::Files},
    {"revert", "RevertUnitFiles", Kind::Files},
    {"set-default", "SetDefaultTarget", Kind::Files},
    {"reset-failed", "ResetFailedUnit", Kind::Plain, nullptr, nullptr, "ResetFailed"},
    {"snapshot", "CreateSnapshot", Kind::Plain},
    {"daemon-reload", "Reload", Kind::Plain}};

const Verb *verbNamed(const QString &name)
{
    const auto *found = std::find_if(std::begin(kVerbs), std::end(kVerbs), [&](const Verb &verb) {
        return name == QLatin1String(verb.name);
    });
    return found == std::end(kVerbs) ? nullptr : found;
}

QVariantList argumentsOf(const Verb &verb, const QString &unit)
{
    const QString name = verb.unit ? QLatin1String(verb.unit) : unit;
    const QString method = QLatin1String(verb.method);
    if (verb.kind == Kind::Job)
        return {name, QLatin1String(verb.mode)};
    if (verb.kind == Kind::Plain) {
        if (method == QLatin1String("Reload"))
            return {};
        // A snapshot stays until somebody removes it.
        return method == QLatin1String("CreateSnapshot") ? QVariantList{name, false}
                                                         : QVariantList{name};
    }
    if (method == QLatin1String("SetDefaultTarget"))
        return {name, true}; // in the place of the one before
    const QVariant names = QStringList{name};
    if (method == QLatin1String("RevertUnitFiles"))
        return {names};
    const bool onlyRemoves =
        method == QLatin1String("DisableUnitFiles") || method == QLatin1String("UnmaskUnitFiles");
    // For good, not only until the next boot; and nothing is replaced by force.
    return onlyRemoves ? QVariantList{names, false} : QVariantList{names, false, false};
}

quint32 jobOf(const QVariantList &answer)
{
    const auto path = qvariant_cast<QDBusObjectPath>(answer.value(0)).path();
    return path.section(QLatin1Char('/'), -1).toUInt();
}

/// Waits for the end of one job. Its end may be told before its number is known.
class JobWait : public QObject {
public:
    JobWait(std::shared_ptr<EngineBus> bus, Acted done)
        : m_bus(std::move(bus))
        , m_done(std::move(done))
    {
        connect(
            m_bus.get(), &EngineBus::jobRemoved, this,
            [this](quint32 id, const QString &, const QString &result) {
                if (m_job != 0 && id != m_job)
                    return;
                m_ended.insert(id, result);
                look();
            });
        connect(m_bus.get(), &EngineBus::lost, this, [this] {
            finish(fail(
                code::unknownOutcome,
                QStringLiteral("The connection to the unit engine was lost.")));
        });
    }
    void ask(const QString &method, const QVariantList &arguments)
    {
        m_bus->manager(
            method, arguments,
            [self = QPointer<JobWait>(this)](const Result<QVariantList> &answer) {
                if (!self)
                    return;
                if (!answer)
                    return self->finish(fail(answer.error()));
                self->m_job = jobOf(*answer);
                self->look();
            });
    }

private:
    void look()
    {
        if (m_job == 0 || !m_ended.contains(m_job))
            return;
        finish(QCborMap{
            {kJob, QString::number(m_job)}, {QStringLiteral("result"), m_ended.value(m_job)}});
    }
    void finish(const Result<QCborMap> &result)
    {
        if (std::exchange(m_over, true))
            return;
        m_done(result);
        deleteLater();
    }

    std::shared_ptr<EngineBus> m_bus;
    Acted m_done;
    QHash<quint32, QString> m_ended;
    quint32 m_job = 0;
    bool m_over = false;
};

QCborMap changesMap(const QVariant &answer)
{
    QCborArray changes;
    for (const FileChange &change : changesFrom(answer))
        changes.append(QCborMap{
            {QStringLiteral("type"), change.type},
            {QStringLiteral("path"), change.path},
            {QStringLiteral("target"), change.target}});
    return {{QStringLiteral("changes"), changes}};
}

void changeFiles(
    const std::shared_ptr<EngineBus> &bus, const Verb &verb, const QString &unit, const Acted &done)
{
    // The engine takes paths, too, and any file of the node would become a unit.
    if (!unitfile::isValidName(unit))
        return done(fail(code::badInput, QStringLiteral("Invalid unit name \"%1\".").arg(unit)));
    const QString method = QLatin1String(verb.method);
    const QVariantList arguments = argumentsOf(verb, unit);
    bus->manager(method, arguments, [bus, done](const Result<QVariantList> &answer) {
        if (!answer) {
            done(fail(answer.error()));
            return;
        }
        // Enabling says first whether the unit has anything to be enabled by.
        QCborMap result = changesMap(answer->last());
        if (answer->size() > 1)
            result.insert(QStringLiteral("hasInstall"), answer->first().toBool());
        bus->manager(
            QStringLiteral("Reload"), {}, [bus, done, result](const Result<QVariantList> &read) {
                done(read ? Result<QCborMap>(result) : fail(read.error()));
            });
    });
}

} // namespace

QPointer<QObject> startJob(
    const std::shared_ptr<EngineBus> &bus, const QString &method, const QVariantList &arguments,
    const Acted &done)
{
    auto *waits = new JobWait(bus, done); // ends itself
    waits->ask(method, arguments);
    return waits;
}

QPointer<QObject>
act(const std::shared_ptr<EngineBus> &bus, const QString &verb, const QString &unit, bool wait,
    const Acted &done)
{
    const Verb *known = verbNamed(verb);
    if (!known) {
        done(fail(code::badInput, QStringLiteral("Unknown verb \"%1\".").arg(verb)));
        return {};
    }
    if (known->kind == Kind::Files) {
        changeFiles(bus, *known, unit, done);
        return {};
    }
    const bool isOfAll = known->ofAll && unit.isEmpty();
    const QString method = QLatin1String(isOfAll ? known->ofAll : known->method);
    const QVariantList arguments = isOfAll ? QVariantList() : argumentsOf(*known, unit);
    const bool makesJob = known->kind == Kind::Job;
    if (makesJob && wait)
        return startJob(bus, method, arguments, done);
    bus->manager(method, arguments, [bus, done, makesJob](const Result<QVariantList> &answer) {
        if (!answer) {
            done(fail(answer.error()));
            return;
        }
        done(makesJob ? QCborMap{{kJob, QString::number(jobOf(*answer))}} : QCborMap());
    });
    return {};
}

} // namespace qd::nodeunits
