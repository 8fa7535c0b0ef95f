// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/cli/core/unit_progress.h"
#include "console/client/session/calls.h"
#include "shared/base/single_shot_timer.h"
#include "shared/protocol/api/methods/units.h"

namespace qd::cli {
namespace {

constexpr qint64 kWaitSeconds = 30;
constexpr int kSequentialRequests = 8;
constexpr int kMaxRequestsInFlight = 32;

/// One verb on some units: asks for it, then waits until each is there.
class VerbRun : public QObject {
public:
    VerbRun(Invocation &run, QString verb)
        : m_run(run)
        , m_verb(std::move(verb))
        , m_names(unitNames(run.values().all(QStringLiteral("UNIT"))))
        , m_wanted(m_names.begin(), m_names.end())
        , m_left(m_names)
    {
        if (run.values().has(QStringLiteral("no-wait")))
            askNext();
        else
            followThenAsk();
    }

private:
    QFuture<Result<Unit>> ask(const QString &name)
    {
        const auto &method = m_verb == u"load"      ? api::kUnitLoad
                             : m_verb == u"start"   ? api::kUnitStart
                             : m_verb == u"restart" ? api::kUnitRestart
                             : m_verb == u"stop"    ? api::kUnitStop
                                                    : api::kUnitUnload;
        return session::mapResult(m_run.call(method, {name}), &api::UnitReply::unit);
    }

    /// What was before the wish tells what has come of it.
    void followThenAsk()
    {
        m_live = m_run.client().subscribe(api::kUnits.name);
        using session::Subscription;
        connect(m_live.get(), &Subscription::reset, this, [this](const QList<QCborMap> &rows) {
            m_now.clear();
            take(rows);
            if (std::exchange(m_asked, true)) {
                lose(missing());
                return;
            }
            for (const Unit &unit : std::as_const(m_now))
                m_before[unit.name].unit = unit;
            askNext();
        });
        connect(
            m_live.get(), &Subscription::changed, this,
            [this](const QList<QCborMap> &rows, const QStringList &gone) {
                take(rows);
                lose(gone);
            });
        connect(m_live.get(), &Subscription::failed, this, [this](const Error &error) {
            m_run.fail(error);
        });
        const qint64 seconds = m_run.values().number(QStringLiteral("wait"), kWaitSeconds);
        m_deadline.start(int(qMin<qint64>(seconds, 86'400) * 1000));
    }

    /// The first requests are sent one at a time, so that an error stops a short command at that
    /// unit. The rest of a long list overlap, which lets the store commit them together.
    void askNext()
    {
        const bool overlaps =
            m_names.size() - m_left.size() - m_asking.size() >= kSequentialRequests;
        while (!m_left.isEmpty() && m_asking.size() < (overlaps ? kMaxRequestsInFlight : 1)) {
            const QString name = m_left.takeFirst();
            m_asking.append(name);
            m_run.then(ask(name), [this, name](const Unit &unit) {
                m_asking.removeOne(name);
                if (m_live)
                    m_waiting.insert(unit.name);
                else
                    report(unit);
                look(unit);
                askNext();
            });
        }
        finishIfDone();
    }

    void take(const QList<QCborMap> &rows)
    {
        for (const QCborMap &row : rows) {
            if (!m_wanted.contains(row.value(QLatin1String("name")).toString()))
                continue;
            if (const auto unit = codec::fromCbor<Unit>(row))
                look(*unit);
        }
        if (m_asked)
            finishIfDone();
    }

    /// Units that are waited for and were not told of any more.
    QStringList missing() const
    {
        QStringList out;
        for (const QString &name : m_names) {
            if (m_waiting.contains(name) && !m_now.contains(name))
                out.append(name);
        }
        return out;
    }

    /// Nothing comes any more of units that somebody destroyed.
    void lose(const QStringList &gone)
    {
        bool lost = false;
        for (const QString &name : gone) {
            if (!m_waiting.remove(name))
                continue;
            lost = true;
            m_status = exit_status::failed;
            m_run.out().error(QStringLiteral("%1 was destroyed by another client").arg(name));
        }
        if (lost)
            finishIfDone();
    }

    void look(const Unit &unit)
    {
        m_now[unit.name] = unit;
        if (!m_waiting.contains(unit.name))
            return;
        Earlier &before = m_before[unit.name];
        before.ran = before.ran || isNewRun(before.unit, unit);
        const Progress progress = progressOf(m_verb, before, unit);
        if (progress == Progress::Pending)
            return;
        m_waiting.remove(unit.name);
        if (progress == Progress::Failed)
            complain(unit, {});
        else
            report(unit);
    }

    void finishIfDone()
    {
        if (m_left.isEmpty() && m_asking.isEmpty() && m_waiting.isEmpty())
            m_run.finish(m_status);
    }

    void report(const Unit &unit)
    {
        if (m_run.json())
            m_run.out().jsonLine(codec::toJson(unit));
        else
            m_run.out().line(sentenceOf(unit));
    }

    void complain(const Unit &unit, const QString &before)
    {
        m_status = exit_status::failed;
        if (m_run.json())
            m_run.out().jsonLine(codec::toJson(unit));
        m_run.out().error(before + sentenceOf(unit));
    }

    void timeOver()
    {
        if (!m_asked) {
            m_run.fail(
                {code::deadline, QStringLiteral("Timed out reading the list of units."), {}, {}});
            return;
        }
        for (const QString &name : std::as_const(m_names)) {
            if (m_waiting.contains(name))
                complain(m_now.value(name), QStringLiteral("Timed out: "));
        }
        for (const QString &name : std::as_const(m_asking))
            m_run.out().error("Timed out: no response to the request for " + name);
        for (const QString &name : std::exchange(m_left, {}))
            m_run.out().error("Timed out: no request was sent for " + name);
        m_run.finish(m_status == exit_status::done ? exit_status::cannotReach : m_status);
    }

    Invocation &m_run;
    QString m_verb;
    QStringList m_names;
    QSet<QString> m_wanted;
    QStringList m_left;      ///< to be asked for
    QSet<QString> m_waiting; ///< asked for, not there yet
    QMap<QString, Earlier> m_before;
    QMap<QString, Unit> m_now;
    std::unique_ptr<session::Subscription> m_live; ///< null: nothing is waited for
    SingleShotTimer m_deadline{[this] { timeOver(); }};
    bool m_asked = false; ///< what was before is known
    QStringList m_asking; ///< calls in flight
    int m_status = exit_status::done;
};

Applet verbApplet(const QString &verb, const QString &summary)
{
    Applet applet;
    applet.words = QStringList{"unit", verb};
    applet.summary = summary;
    applet.details =
        "Waits until each unit reaches the desired state and prints its node. With --json,\n"
        "prints one line of JSON per unit.";
    applet.arguments = {{"UNIT", "unit name, e.g. hello.service", Argument::Count::Many}};
    applet.options = {
        {"wait", "SECONDS", "maximum time to wait (default: 30)", {}, {}, true},
        {"no-wait", {}, "do not wait for the job to finish"}};
    applet.examples = QStringList{
        QStringLiteral("qdctl unit %1 hello.service").arg(verb),
        QStringLiteral("qdctl unit %1 web@1.service web@2.service --no-wait").arg(verb)};
    applet.exits = QStringList{"1 the request was rejected, failed or timed out"};
    applet.run = [verb](Invocation &run) { run.keep(std::make_unique<VerbRun>(run, verb)); };
    return applet;
}

} // namespace

QD_COMMAND(320)
QList<Applet> unitVerbApplets()
{
    return {
        verbApplet("load", "Schedule units to nodes without starting them."),
        verbApplet("start", "Start units on nodes chosen by the scheduler."),
        verbApplet("stop", "Stop units but keep them on their nodes."),
        verbApplet("restart", "Restart units on their nodes, or start them if they are stopped."),
        verbApplet("unload", "Unschedule units but keep them in the cluster.")};
}

} // namespace qd::cli
