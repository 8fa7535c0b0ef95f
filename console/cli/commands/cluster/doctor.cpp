// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/client/doctor/bundle.h"
#include "console/client/doctor/examine.h"

namespace qd::cli {
namespace {

constexpr int kDoctorIncomplete = 4;
constexpr qsizetype kMaxPrintedFindings = 8;
constexpr qsizetype kStatusColumnWidth = 9;
constexpr qsizetype kCheckColumnWidth = 13;

Tone toneOfCheck(doctor::Status status)
{
    using enum doctor::Status;
    if (status == Passed || status == Skipped)
        return status == Passed ? Tone::Good : Tone::Faint;
    return status == Failed ? Tone::Bad : Tone::Warning;
}

void printCheck(Output &out, const doctor::CheckResult &check)
{
    const QString status = doctor::statusName(check.status).leftJustified(kStatusColumnWidth);
    out.line(
        out.coloured(status, toneOfCheck(check.status)) +
        check.id.leftJustified(kCheckColumnWidth) + check.summary);
    if (check.status == doctor::Status::Skipped)
        return;
    const QString indent(kStatusColumnWidth, u' ');
    const QList<doctor::Finding> shown = check.findings.mid(0, kMaxPrintedFindings);
    for (qsizetype i = 0; i < shown.size(); ++i) {
        const doctor::Finding &finding = shown[i];
        const bool namesNode = finding.node.isEmpty() || finding.message.startsWith(finding.node);
        out.line(indent + visible((namesNode ? "" : finding.node + ": ") + finding.message));
        if (!finding.fix.isEmpty() && finding.fix != shown.value(i + 1).fix)
            out.line(indent + "Fix: " + visible(finding.fix));
    }
    if (const qsizetype more = check.findings.size() - shown.size(); more > 0)
        out.line(indent + QStringLiteral("%1 more; --json lists them all").arg(more));
}

QString conclusionOf(const doctor::Report &report)
{
    QString text = "No check failed.";
    if (report.status() == doctor::Status::Failed)
        text = "Some checks failed.";
    else if (report.status() == doctor::Status::Unknown)
        text = "Some checks could not run.";
    if (report.checkedNodes.size() < report.clusterNodes)
        text += QStringLiteral(" Probed %1 of %2 nodes; --all probes every node.")
                    .arg(report.checkedNodes.size())
                    .arg(report.clusterNodes);
    return text;
}

Task<int> diagnose(Invocation &run, doctor::Scope scope)
{
    QD_CO_TRY_ASSIGN(report, co_await doctor::examineCluster(run.client(), scope));
    if (run.json()) {
        run.out().json(report->toJson());
    } else {
        for (const doctor::CheckResult &check : report->checks())
            printCheck(run.out(), check);
        for (const doctor::Finding &each : report->advice) {
            run.out().line(
                QStringLiteral("advice").leftJustified(kStatusColumnWidth) + visible(each.message));
            run.out().line(QString(kStatusColumnWidth, u' ') + "Fix: " + visible(each.fix));
        }
        run.out().line(u'\n' + conclusionOf(*report));
    }
    if (const QString path = run.values().text("bundle"); !path.isEmpty()) {
        QD_CO_TRY_ASSIGN(missing, co_await doctor::writeBundle(run.client(), *report, path));
        for (const QString &part : *missing)
            run.out().error("The bundle lacks " + visible(part));
        run.out().note("Wrote " + path);
    }
    if (report->status() == doctor::Status::Failed)
        co_return exit_status::failed;
    co_return report->status() == doctor::Status::Unknown ? kDoctorIncomplete : exit_status::done;
}

void runDoctor(Invocation &run)
{
    doctor::Scope scope{
        run.values().all("node").join(u',').split(u',', Qt::SkipEmptyParts),
        run.values().has("all")};
    if (scope.isAll && !scope.nodes.isEmpty())
        return run.wrongUsage("--all and --node exclude each other.");
    scope.onProgress = [&run](qsizetype done, qsizetype total) {
        if (total > 1 && !run.json())
            run.out().note(QStringLiteral("Probing group %1 of %2").arg(done + 1).arg(total));
    };
    QObject *const owner = run.keep(std::make_unique<QObject>());
    diagnose(run, scope).spawn(owner, [&run](const Result<int> &status) {
        status ? run.finish(*status) : run.fail(status.error());
    });
}

} // namespace

QD_COMMAND(450)
Applet doctorApplet()
{
    Applet applet;
    applet.words = QStringList{"doctor"};
    applet.summary = "Test the cluster end to end, and show how to fix each failure.";
    applet.details =
        "Checks ports, clocks and disks, and sends traffic from a temporary probe pod on each\n"
        "node to the others, to a Service and to DNS. It needs the operator role, and no image.\n"
        "In a larger cluster it probes 32 nodes: the voters, lost nodes, and others at random.";
    applet.options = {
        {"node", "NAME,...", "probe these nodes and the voters"},
        {"all", {}, "probe every node, 32 at a time"},
        {.name = "bundle",
         .value = "FILE",
         .help = "also write a tar file with the report, a capture and logs",
         .isGuard = true}};
    applet.examples = QStringList{"qdctl doctor", "qdctl doctor --bundle report.tar"};
    applet.exits = QStringList{
        "0 no check failed; there may be warnings", "1 a check failed",
        "4 no check failed, but some could not run"};
    applet.run = runDoctor;
    return applet;
}

} // namespace qd::cli
