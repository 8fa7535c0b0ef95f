// SPDX-License-Identifier: GPL-3.0-or-later
// How a node's units hang together, and how it came up: the console's graph and chart as text.
#include "console/cli/core/named_node.h"
#include "console/cli/core/table.h"
#include "console/cli/core/unit_progress.h"
#include "console/cli/core/use_text.h"
#include "console/client/api/startup_plan.h"
#include "console/client/api/unit_web.h"

#include <QSet>
#include <algorithm>

namespace qd::cli {
namespace {

using session::NodeUnitsApi;
using session::StartupBar;
using session::UnitWeb;

const QString kUnit = QStringLiteral("UNIT");

/// `use` gets the ties and times of all units that the engine has loaded, and of `also`.
void withLinks(
    Invocation &run, const QString &also, const std::function<void(const QList<UnitLinks> &)> &use)
{
    withEngine(run, [&run, also, use](const NodeUnitsApi &engine) {
        run.then(engine.allLinks(also), use);
    });
}

/// The tree of what a unit pulls in, or of what pulls it in.
class Tree {
public:
    Tree(Invocation &run, const UnitWeb &web)
        : m_out(run.out())
        , m_web(web)
        , m_isReverse(run.values().has(QStringLiteral("reverse")))
        , m_isWhole(run.values().has(QStringLiteral("all")))
    {
    }
    void print(const QString &root)
    {
        m_out.line(visible(root));
        branch(root, {});
    }

private:
    void branch(const QString &unit, const QString &before)
    {
        m_shown.insert(unit);
        QStringList next;
        for (const UnitWeb::Tie &tie : m_isReverse ? m_web.pulledBy(unit) : m_web.pulledIn(unit)) {
            const QString &other = m_isReverse ? tie.from : tie.to;
            if (tie.kind != QLatin1String("Triggers"))
                next.append(other);
        }
        std::sort(next.begin(), next.end());
        for (const QString &other : std::as_const(next)) {
            const bool isLast = other == next.last();
            const UnitLinks *links = m_web.find(other);
            // As systemctl: below a service the tree would be everything there is.
            const bool hasBranches = m_isWhole || other.endsWith(QLatin1String(".target"));
            const bool isAgain = hasBranches && m_shown.contains(other);
            const QString dot(QChar(0x25cf));
            m_out.line(
                m_out.coloured(dot, activeTone(links ? links->activeState : QString())) + u' ' +
                before + (isLast ? QStringLiteral("└─") : QStringLiteral("├─")) + visible(other) +
                (isAgain ? QStringLiteral(" (see above)") : QString()));
            if (hasBranches && !isAgain)
                branch(other, before + (isLast ? QStringLiteral("  ") : QStringLiteral("│ ")));
        }
    }

    Output &m_out;
    const UnitWeb &m_web;
    bool m_isReverse;
    bool m_isWhole;
    QSet<QString> m_shown; ///< whose branches are printed: each once, and a circle ends
};

void printWhy(Invocation &run, const UnitWeb &web, const QString &unit)
{
    const QList<UnitWeb::Tie> chain = web.chain(web.goal(), unit);
    if (run.json()) {
        run.out().json(session::tiesJson(chain));
        return run.finish();
    }
    for (const UnitWeb::Tie &tie : chain)
        run.out().line(visible(tie.from + u' ' + tie.kind + u' ' + tie.to));
    if (chain.isEmpty())
        run.out().note(QStringLiteral("Nothing in %1 pulls in %2.").arg(web.goal(), unit));
    run.finish();
}

void printDependencies(Invocation &run, const UnitWeb &web, const QString &unit)
{
    const UnitLinks *links = web.find(unit);
    if (!links || links->loadState == QLatin1String("not-found"))
        return run.fail(
            {code::notFound, QStringLiteral("Unit %1 could not be found.").arg(unit), {}, nullptr});
    if (run.values().has(QStringLiteral("why")))
        return printWhy(run, web, unit);
    if (run.json())
        run.out().json(codec::toJson(*links));
    else
        Tree(run, web).print(unit);
    run.finish();
}

void listDependencies(Invocation &run)
{
    const QString named = run.values().text(kUnit);
    const QString unit = named.isEmpty() ? QString() : unitName(named);
    withLinks(run, unit, [&run, unit](const QList<UnitLinks> &all) {
        const UnitWeb web(all);
        printDependencies(run, web, unit.isEmpty() ? web.goal() : web.unitOf(unit));
    });
}

void startup(Invocation &run)
{
    withLinks(run, {}, [&run](const QList<UnitLinks> &all) {
        session::Startup plan = session::startupOf(all, UnitWeb(all).goal());
        if (run.values().has(QStringLiteral("critical")))
            plan.bars.removeIf([](const StartupBar &bar) { return !bar.critical; });
        if (run.json()) {
            run.out().json(session::startupJson(plan));
            return run.finish();
        }
        Table table({"BEGAN", "TOOK", "UNIT", "WAITED FOR"});
        for (const StartupBar &bar : std::as_const(plan.bars))
            table.add(
                {numberCell(session::spanText(bar.beginUs)),
                 numberCell(bar.ended ? session::spanText(bar.tookUs) : QString()),
                 {bar.name, bar.critical ? Tone::Warning : Tone::Plain},
                 bar.waitedFor});
        table.print(run.out());
        if (!plan.goal.isEmpty())
            run.out().note(QStringLiteral("%1 was reached after %2.")
                               .arg(plan.goal, session::spanText(plan.totalUs)));
        run.finish();
    });
}

} // namespace

QD_COMMAND(510)
QList<Applet> systemctlWebApplets()
{
    Applet web;
    web.words = QStringList{"systemctl", "list-dependencies"};
    web.summary = "Show the dependency tree of a unit on a node.";
    web.details =
        "The default unit is default.target. Only targets are expanded unless --all is given.";
    web.arguments = {{kUnit, "unit name, e.g. ssh.service", Argument::Count::Optional}};
    web.options = {
        nodeOption(),
        {"all", {}, "expand all units recursively, not only targets", QLatin1Char('a')},
        {"reverse", {}, "show the units that depend on this unit"},
        {"why", {}, "show the shortest dependency path from default.target to the unit"}};
    web.examples = QStringList{
        "qdctl systemctl list-dependencies --node node-2",
        "qdctl systemctl list-dependencies ssh.service --node node-2 --why"};
    web.run = listDependencies;
    Applet start;
    start.words = QStringList{"systemctl", "startup"};
    start.summary = "Show when each unit started during boot and what it waited for.";
    start.details = "Units on the critical chain, which determined the boot time, are highlighted.";
    start.options = {nodeOption(), {"critical", {}, "show only the critical chain"}};
    start.examples = QStringList{"qdctl systemctl startup --node node-2 --critical"};
    start.run = startup;
    return {web, start};
}

} // namespace qd::cli
