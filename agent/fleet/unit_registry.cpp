// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/unit_registry.h"

#include "agent/fleet/engine/diagnosis.h"
#include "agent/fleet/unit_file_collector.h"
#include "shared/formats/unitfile/unit_name.h"

namespace qd::fleet {

namespace {

QByteArray wordOf(Unit::Target target)
{
    switch (target) {
    case Unit::Target::Launched:
        return "launched";
    case Unit::Target::Loaded:
        return "loaded";
    case Unit::Target::Inactive:
        break;
    }
    return "inactive";
}

Unit::Target targetOf(const QByteArray &word)
{
    for (const Unit::Target each : {Unit::Target::Launched, Unit::Target::Loaded}) {
        if (word == wordOf(each))
            return each;
    }
    return Unit::Target::Inactive;
}

tl::unexpected<Error> noTemplate(const QString &unit)
{
    return fail(code::badInput, QStringLiteral("cannot activate template \"%1\"").arg(unit));
}

} // namespace

tl::unexpected<Error> noUnit(const QString &unit)
{
    return fail(code::notFound, QStringLiteral("Unit %1 not found.").arg(unit));
}

Result<Unit::Target> targetAfter(Verb verb, Unit::Target now, const QString &unit)
{
    switch (verb) {
    case Verb::Start:
    case Verb::Restart:
        return Unit::Target::Launched;
    case Verb::Unload:
        return Unit::Target::Inactive;
    case Verb::Load:
        if (now == Unit::Target::Launched)
            return fail(
                code::conflict,
                QStringLiteral("%1 is already launched. Stop it to leave it loaded.").arg(unit));
        return Unit::Target::Loaded;
    case Verb::Stop:
        if (now == Unit::Target::Inactive)
            return fail(
                code::conflict,
                QStringLiteral("Unable to stop unit %1 in state inactive.").arg(unit));
        return Unit::Target::Loaded;
    }
    return Unit::Target::Inactive;
}

UnitRegistry::UnitRegistry(store::StoreClient &store, StoreMirror &mirror, QObject *parent)
    : QObject(parent)
    , m_store(store)
    , m_mirror(mirror)
{
}

void UnitRegistry::read(const QString &unit, Read done)
{
    const QString object = keys().jobObject(unit);
    const QString state = keys().targetState(unit);
    store::quorumList(m_store, keys().job(unit))
        .spawn(this, [object, state, done](const Result<store::Event> &event) {
            if (!isOkOrKeyNotFound(event)) {
                done(fail(event.error()));
                return;
            }
            Stored out;
            for (const store::Node &key :
                 event ? event->node.children : std::vector<store::Node>()) {
                if (key.key == object) {
                    out.hash = readJob(key.value).value_or(JobDocument()).hash;
                    out.objectIndex = key.modifiedIndex;
                } else if (key.key == state) {
                    out.desired = targetOf(key.value);
                }
            }
            done(out.hash.isEmpty() ? std::nullopt : std::optional(out));
        });
}

void UnitRegistry::write(
    const store::WriteRequest &request, std::function<void(Result<quint64>)> done)
{
    store::write(m_store, request)
        .spawn(this, [done = std::move(done)](const Result<store::Event> &event) {
            done(event ? Result<quint64>(event->node.modifiedIndex) : fail(event.error()));
        });
}

void UnitRegistry::settle(quint64 index, Done done)
{
    m_mirror.whenSeen(index, this, [done = std::move(done)] { done({}); });
}

void UnitRegistry::submit(
    const QString &unit, const QString &text, const Replaces &replaces, Done done)
{
    keepText(unit, text, [this, unit, replaces, done](const Result<QString> &hash) {
        if (hash)
            create(unit, *hash, replaces, done);
        else
            done(fail(hash.error()));
    });
}

void UnitRegistry::keepText(const QString &unit, const QString &text, const Kept &done)
{
    const ClusterState &state = m_mirror.state();
    if (const auto ok = acceptable(unit, text, state.isStrict(), state.hasSystemd()); !ok) {
        QTimer::singleShot(0, this, [done, error = ok.error()] { done(fail(error)); });
        return;
    }
    const QString hash = unitfile::fleetHash(text.toUtf8());
    const auto isUsedBy = [&](const QString &name) {
        const ClusterState::Job *const job = m_mirror.state().job(name);
        return job != nullptr && job->hash == hash;
    };
    if (m_mirror.state().text(hash) == text &&
        (isUsedBy(unit) || isUsedBy(unitfile::templateOf(unit)) ||
         UnitFileCollector::isRecent(m_store, keys().unit(hash)))) {
        done(hash);
        return;
    }
    // The text stands before the unit that names it. Two texts of one hash differ in comments only.
    write(
        putRequest(keys().unit(hash), encodeUnitText(text)),
        [hash, done](const Result<quint64> &written) {
            done(written ? Result<QString>(hash) : fail(written.error()));
        });
}

void UnitRegistry::create(
    const QString &unit, const QString &hash, const Replaces &replaces, Done done)
{
    const bool isNew = replaces.known && replaces.known->isEmpty();
    if (replaces.known && !isNew)
        return replaceIfMay(unit, hash, replaces, std::move(done));
    const auto request = store::createRequest(keys().jobObject(unit), encodeJob(unit, hash));
    write(request, [this, unit, hash, isNew, replaces, done](const Result<quint64> &written) {
        if (written)
            setTarget(unit, Unit::Target::Inactive, std::nullopt, done);
        else if (isNew && written.error().code == code::keyExists)
            done(fail(code::conflict, QStringLiteral("Unit %1 already exists.").arg(unit)));
        else if (written.error().code == code::keyExists)
            replaceIfMay(unit, hash, replaces, done);
        else
            done(fail(written.error()));
    });
}

void UnitRegistry::replaceIfMay(
    const QString &unit, const QString &hash, const Replaces &replaces, Done done)
{
    read(unit, [this, unit, hash, replaces, done](const Result<std::optional<Stored>> &stored) {
        if (!stored || !*stored) {
            done(
                stored ? fail(
                             code::conflict,
                             QStringLiteral("%1 was destroyed by another client.").arg(unit))
                       : fail(stored.error()));
            return;
        }
        const Stored &there = **stored;
        if (there.hash == hash) {
            settle(there.objectIndex, done);
            return;
        }
        if (replaces.known && there.hash != *replaces.known) {
            done(fail(
                code::conflict, QStringLiteral("%1 was changed by another client.").arg(unit)));
            return;
        }
        if (there.desired == Unit::Target::Launched && !replaces.launched) {
            done(fail(
                code::conflict,
                QStringLiteral(
                    "%1 is launched with a different unit file. Stop it first, or replace it.")
                    .arg(unit)));
            return;
        }
        store::WriteRequest request = putRequest(keys().jobObject(unit), encodeJob(unit, hash));
        request.prevIndex = there.objectIndex;
        write(request, [this, unit, done](const Result<quint64> &written) {
            if (written)
                settle(*written, done);
            else if (written.error().code == code::compareFailed)
                done(fail(
                    code::conflict,
                    QStringLiteral("%1 was changed concurrently. Try again.").arg(unit)));
            else
                done(fail(written.error()));
        });
    });
}

void UnitRegistry::apply(Verb verb, const QString &unit, Done done)
{
    if (isTemplate(unit) && verb != Verb::Unload) {
        QTimer::singleShot(0, this, [unit, done] { done(noTemplate(unit)); });
        return;
    }
    read(unit, [this, verb, unit, done](const Result<std::optional<Stored>> &stored) {
        if (!stored) {
            done(fail(stored.error()));
            return;
        }
        if (!*stored) {
            instantiate(verb, unit, done);
            return;
        }
        const auto before = (*stored)->desired;
        const auto next = targetAfter(verb, before.value_or(Unit::Target::Inactive), unit);
        if (!next)
            done(fail(next.error()));
        else
            carryOut(verb, unit, *next, before, done);
    });
}

void UnitRegistry::desire(const QString &unit, Unit::Target target, Done done)
{
    if (isTemplate(unit) && target != Unit::Target::Inactive) {
        QTimer::singleShot(0, this, [unit, done] { done(noTemplate(unit)); });
        return;
    }
    read(unit, [this, unit, target, done](const Result<std::optional<Stored>> &stored) {
        if (!stored || !*stored)
            done(stored ? noUnit(unit) : fail(stored.error()));
        else if ((*stored)->desired == target && m_mirror.state().isHeld(unit))
            remove(keys().held(unit), done);
        else if ((*stored)->desired == target)
            settle((*stored)->objectIndex, done);
        else
            setTarget(unit, target, (*stored)->desired, done);
    });
}

/// Before a job is started anew. Not when it is stopped: as long as it is launched still, it would
/// run once more.
void UnitRegistry::forgetRun(const QString &unit)
{
    if (m_mirror.state().keepsResult(unit))
        m_store.write(deleteRequest(keys().result(unit)), ignore);
    // Else an agent that was away meanwhile would take the run before for the one that is wanted.
    const ClusterState::Job *const job = m_mirror.state().job(unit);
    if (job != nullptr && job->need.runOnce && !job->launchedOn.isEmpty())
        m_store.write(deleteRequest(keys().heartbeat(unit)), ignore);
}

void UnitRegistry::instantiate(Verb verb, const QString &unit, Done done)
{
    const QString model = unitfile::templateOf(unit);
    const ClusterState::Job *job = m_mirror.state().job(model);
    const auto text = job != nullptr ? m_mirror.state().text(job->hash) : std::nullopt;
    if (!text || model == unit || verb == Verb::Stop || verb == Verb::Unload) {
        done(noUnit(unit));
        return;
    }
    keepText(unit, *text, [this, verb, unit, done](const Result<QString> &hash) {
        if (!hash)
            return done(fail(hash.error()));
        const auto request = store::createRequest(keys().jobObject(unit), encodeJob(unit, *hash));
        write(request, [this, verb, unit, done](const Result<quint64> &written) {
            const auto target = verb == Verb::Load ? Unit::Target::Loaded : Unit::Target::Launched;
            if (written)
                setTarget(unit, target, std::nullopt, done);
            else if (written.error().code == code::keyExists)
                apply(verb, unit, done); // another caller has just created it
            else
                done(fail(written.error()));
        });
    });
}

/// `before`: nothing when the unit has had no desired state so far. Else one must stand there, so
/// that a unit which is being destroyed does not half come back.
void UnitRegistry::setTarget(
    const QString &unit, Unit::Target target, std::optional<Unit::Target> before, Done done)
{
    if (target == Unit::Target::Launched && before != target)
        forgetRun(unit);
    const bool first = !before;
    store::WriteRequest request = putRequest(keys().targetState(unit), wordOf(target));
    const bool asNew = first && target == Unit::Target::Inactive;
    if (!first || asNew)
        request.prevExist = !first;
    write(request, [this, unit, asNew, done](const Result<quint64> &written) {
        if (written && m_mirror.state().isHeld(unit))
            remove(keys().held(unit), done);
        else if (written)
            settle(*written, done);
        else if (asNew && written.error().code == code::keyExists)
            done({}); // another was quicker: its word stands
        else if (written.error().code == code::keyNotFound)
            done(noUnit(unit));
        else
            done(fail(written.error()));
    });
}

void UnitRegistry::destroy(const QString &unit, Done done)
{
    store::WriteRequest request = deleteRequest(keys().job(unit));
    request.dir = true;
    request.recursive = true;
    write(request, [this, unit, done](const Result<quint64> &written) {
        if (!written) {
            done(isKeyNotFound(written) ? noUnit(unit) : fail(written.error()));
            return;
        }
        m_store.write(deleteRequest(keys().reason(unit)), ignore);
        m_store.write(deleteEmptyRequest(keys().states(unit)), ignore);
        forgetRun(unit);
        if (m_mirror.state().isHeld(unit))
            m_store.write(deleteRequest(keys().held(unit)), ignore);
        if (!m_mirror.state().requestOf(unit).id.isEmpty())
            m_store.write(deleteRequest(keys().request(unit)), ignore);
        settle(*written, done);
    });
}

} // namespace qd::fleet
