// SPDX-License-Identifier: GPL-3.0-or-later
// systemctl's questions whose answers are words, for scripts: a property, a state, an exit status.
#include "console/cli/core/named_node.h"
#include "console/cli/core/table.h"
#include "console/cli/core/unit_progress.h"
#include "console/cli/core/use_text.h"

#include <algorithm>

namespace qd::cli {
namespace {

using session::NodeUnitsApi;

const QString kUnit = QStringLiteral("UNIT");
const QString kProperty = QStringLiteral("property");
const QString kState = QStringLiteral("state");

void show(Invocation &run)
{
    withEngine(run, [&run](const NodeUnitsApi &engine) {
        const QString unit = unitName(run.values().text(kUnit));
        run.then(engine.status(unit), [&run](const session::NodeUnitDetails &details) {
            QStringList names =
                run.values().all(kProperty).join(u',').split(u',', Qt::SkipEmptyParts);
            if (names.isEmpty())
                names = details.properties.keys();
            QJsonObject all;
            for (const QString &name : std::as_const(names)) {
                if (!details.properties.contains(name))
                    continue;
                const QString value = details.properties.value(name);
                all.insert(name, value);
                if (!run.json())
                    run.out().line(visible(
                        run.values().has(QStringLiteral("value")) ? value : name + u'=' + value));
            }
            if (run.json())
                run.out().json(all);
            run.finish();
        });
    });
}

/// One of systemctl's is-...: a word for each unit, and the status for the whole.
struct Question {
    const char *verb;
    const char *summary;
    QString (*answer)(const NodeUnit &);
    bool (*isYes)(const QString &answer);
};

QString activity(const NodeUnit &unit)
{
    return unit.activeState.isEmpty() ? QStringLiteral("inactive") : unit.activeState;
}

const Question kQuestions[] = {
    {"is-active", "Check whether units on a node are active.", activity,
     [](const QString &answer) {
         return answer == QLatin1String("active") || answer == QLatin1String("reloading");
     }},
    {"is-failed", "Check whether units on a node have failed.", activity,
     [](const QString &answer) { return answer == QLatin1String("failed"); }},
    {"is-enabled", "Check whether units on a node are enabled.",
     [](const NodeUnit &unit) {
         return unit.fileState.isEmpty() ? QStringLiteral("not-found") : unit.fileState;
     },
     [](const QString &answer) {
         static const QStringList yes =
             QStringLiteral("enabled enabled-runtime static alias indirect generated transient")
                 .split(u' ');
         return yes.contains(answer);
     }}};

/// The units are asked about one after the other, each by the name that was given: it may be
/// another name of one, a template, or an instance that nothing has needed yet.
void ask(
    Invocation &run, const NodeUnitsApi &engine, const Question &question, QStringList left,
    const QJsonObject &answers)
{
    if (left.isEmpty()) {
        if (run.json())
            run.out().json(answers);
        const bool isSo = std::any_of(answers.begin(), answers.end(), [&](const QJsonValue &one) {
            return question.isYes(one.toString());
        });
        return run.finish(isSo ? exit_status::done : exit_status::failed);
    }
    const QString name = left.takeFirst();
    run.settle(
        engine.status(name), [&run, engine, question, left, answers,
                              name](const Result<session::NodeUnitDetails> &details) {
            if (!details && details.error().code != code::notFound)
                return run.fail(details.error());
            NodeUnit unit = details ? details->unit : NodeUnit();
            if (details && unit.name != name)
                unit.fileState = QStringLiteral("alias");
            const QString answer = question.answer(unit);
            if (!run.json())
                run.out().line(answer);
            QJsonObject more = answers;
            more.insert(name, answer);
            ask(run, engine, question, left, more);
        });
}

Applet questionApplet(const Question &question)
{
    Applet out;
    out.words = QStringList{"systemctl", question.verb};
    out.summary = question.summary;
    out.arguments = {{kUnit, "unit name, e.g. ssh.service", Argument::Count::Many}};
    out.options = {nodeOption()};
    out.examples = QStringList{QStringLiteral("qdctl systemctl %1 ssh.service --node node-2")
                                   .arg(QLatin1String(question.verb))};
    out.exits = QStringList{"1 none of the units is in this state"};
    out.run = [question](Invocation &run) {
        withEngine(run, [&run, question](const NodeUnitsApi &engine) {
            ask(run, engine, question, unitNames(run.values().all(kUnit)), {});
        });
    };
    return out;
}

void listFiles(Invocation &run)
{
    withEngine(run, [&run](const NodeUnitsApi &engine) {
        run.then(engine.units(), [&run](QList<NodeUnit> units) {
            const QString state = run.values().text(kState);
            units.removeIf([&state](const NodeUnit &unit) {
                return unit.fileState.isEmpty() || (!state.isEmpty() && unit.fileState != state);
            });
            std::sort(units.begin(), units.end(), [](const NodeUnit &a, const NodeUnit &b) {
                return a.name < b.name;
            });
            QJsonObject all;
            Table table({"UNIT FILE", "STATE"});
            for (const NodeUnit &unit : std::as_const(units)) {
                all.insert(unit.name, unit.fileState);
                table.add({unit.name, unit.fileState});
            }
            if (run.json())
                run.out().json(all);
            else
                table.print(run.out());
            run.finish();
        });
    });
}

} // namespace

QD_COMMAND(500)
QList<Applet> systemctlAskApplets()
{
    Applet shown;
    shown.words = QStringList{"systemctl", "show"};
    shown.summary = "Show the unit engine's properties for a unit on a node.";
    shown.arguments = {{kUnit, "unit name, e.g. ssh.service"}};
    shown.options = {
        nodeOption(),
        {kProperty, "NAMES", "show only these properties (comma-separated)", QLatin1Char('p')},
        {"value", {}, "print values without property names"}};
    shown.examples =
        QStringList{"qdctl systemctl show ssh.service --node node-2 -p MainPID --value"};
    Applet files;
    files.words = QStringList{"systemctl", "list-unit-files"};
    files.summary = "List a node's unit files and whether they are enabled.";
    files.options = {nodeOption(), {kState, "STATE", "filter by state, e.g. enabled or masked"}};
    files.examples = QStringList{"qdctl systemctl list-unit-files --node node-2 --state enabled"};
    shown.run = show;
    files.run = listFiles;
    QList<Applet> out{shown, files};
    for (const Question &question : kQuestions)
        out.append(questionApplet(question));
    return out;
}

} // namespace qd::cli
