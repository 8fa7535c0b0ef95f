// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/cloud_config.h"

#include "console/cli/core/update_output.h"
#include "console/client/session/calls.h"
#include "shared/formats/butane/local_files.h"
#include "shared/os/text_file.h"

namespace qd::cli {
namespace {

/// A request must fit into one frame of the control protocol.
constexpr qsizetype kMaxUploadedUserDataBytes = 512 * qsizetype(1024);
/// In base64, they must leave room for the config.
constexpr qsizetype kMaxLocalFileBytes = 256 * qsizetype(1024);
constexpr int kApplyDeadlineMs = 600'000;
const Argument kUserDataFile{
    "FILE", "a cloud-config, a script, or an Ignition or Butane config; - for standard input"};

Result<QString> readUserData(const Invocation &run)
{
    const QString path = run.values().text("FILE");
    QD_TRY_ASSIGN(text, readTextFileOrStdin(path, kMaxUploadedUserDataBytes));
    if (const int line = firstNonUtf8Line(*text))
        return fail(
            code::badInput,
            QStringLiteral("Line %2 of %1 is not UTF-8. Decompress the file if it is compressed")
                .arg(path, QString::number(line)));
    if (!run.values().has("files-dir"))
        return QString::fromUtf8(*text);
    const QString directory = run.values().text("files-dir");
    QD_TRY_ASSIGN(embedded, butane::embedLocalFiles(*text, directory, kMaxLocalFileBytes));
    return QString::fromUtf8(*embedded);
}

QString findingText(const api::CloudConfigFinding &finding)
{
    return visible(QStringLiteral("line %1: %2: %3")
                       .arg(QString::number(finding.line), finding.severity, finding.message));
}

void printPreview(Invocation &run, const api::CloudConfigPreview &preview, bool withSteps)
{
    for (const api::CloudConfigFinding &finding : preview.findings)
        run.out().line(findingText(finding));
    if (!withSteps && preview.findings.isEmpty())
        run.out().line("No problems");
    for (const api::CloudConfigStep &step :
         withSteps ? preview.steps : QList<api::CloudConfigStep>()) {
        run.out().line(
            run.out().coloured(visible(step.kind + u' ' + step.target), Tone::Head) + ": " +
            visible(step.summary));
        QStringList lines = step.content.split(u'\n');
        if (lines.last().isEmpty())
            lines.removeLast();
        for (const QString &line : std::as_const(lines))
            run.out().line("    " + visible(line));
    }
}

void previewUserData(Invocation &run, bool withSteps)
{
    const auto text = readUserData(run);
    if (!text)
        return run.fail(text.error());
    const api::CloudConfigText request{run.values().text("node"), *text};
    run.then(run.call(api::kCloudConfigPreview, request), [&run, withSteps](const auto &preview) {
        if (run.json())
            run.out().json(api::jsonOf(api::toMap(preview)));
        else
            printPreview(run, preview, withSteps);
        const bool fails = std::ranges::any_of(preview.findings, [withSteps](const auto &finding) {
            return !withSteps || finding.severity == "error";
        });
        run.finish(fails ? exit_status::failed : exit_status::done);
    });
}

void printSetOutcome(Invocation &run, const api::CloudConfigOutcome &outcome)
{
    for (const api::CloudConfigFinding &finding : outcome.findings)
        run.out().note(findingText(finding));
    const QString node = run.values().text("NODE");
    const QString effect =
        run.values().has("apply") ? " and applied it" : "; it takes effect at the next boot";
    run.out().line(visible(
        outcome.appliedOnce
            ? QStringLiteral("Applied the config on %1; its user data is unchanged").arg(node)
            : QStringLiteral("Saved %1 on %2%3").arg(outcome.path, node, effect)));
}

void sendUserData(Invocation &run, const api::CloudConfigChange &change)
{
    callAndPrint(run, api::kCloudConfigSet, change, printSetOutcome, {kApplyDeadlineMs, {}});
}

void setUserData(Invocation &run)
{
    const auto text = readUserData(run);
    if (!text)
        return run.fail(text.error());
    if (text->isEmpty())
        return run.wrongUsage(
            "FILE is empty. To configure nothing, use the line #cloud-config alone.");
    api::CloudConfigChange change{
        run.values().text("NODE"), *text, run.values().has("apply"),
        run.values().has("skip-missing-units")};
    sendUserData(run, change);
}

void printUserData(Invocation &run, const api::StoredCloudConfig &stored)
{
    if (stored.text.isEmpty())
        run.out().note("The node has no user data.");
    run.out().bytes(stored.text.toUtf8());
}

void printCloudConfigKeys(Invocation &run, const api::Items<api::CloudConfigKey> &keys)
{
    Table table({"KEY", "TYPE", "VARIABLE"});
    for (const api::CloudConfigKey &key : keys.items)
        table.add({key.path, key.type, key.variable});
    table.print(run.out());
}

} // namespace

QD_COMMAND(700)
QList<Applet> cloudConfigApplets()
{
    const Argument node{"NODE", "node name or ID"};
    const Option filesDirectory =
        singleOption("files-dir", "DIR", "read a Butane config's local files below this directory");
    Applet validate = makeApplet(
        "cloud-config validate", "Check user data for problems.", {kUserDataFile}, "node.yml",
        [](Invocation &run) { previewUserData(run, false); });
    validate.options = {filesDirectory};
    validate.exits = QStringList{"1 there is an error, a warning or a note"};
    Applet preview = makeApplet(
        "cloud-config preview", "List what user data would write and run, without applying it.",
        {kUserDataFile}, "node.yml --node node-2",
        [](Invocation &run) { previewUserData(run, true); });
    preview.options = {
        singleOption("node", "NAME", "use this node's addresses for the variables"),
        filesDirectory};
    Applet set = makeApplet(
        "cloud-config set", api::kCloudConfigSet.help, {node, kUserDataFile}, "node-2 node.yml",
        setUserData);
    set.options = {
        {"apply", {}, "apply it now, and not only at the next boot"},
        {"skip-missing-units",
         {},
         "accept a document that enables or starts units that the node lacks"},
        filesDirectory};
    return {
        validate, preview,
        makeApplet(
            "cloud-config get", "Print the user data that a node boots with.", {node}, "node-2",
            [](Invocation &run) {
                run.out().makePrivate();
                callAndPrint(run, api::kCloudConfigGet, {run.values().text("NODE")}, printUserData);
            }),
        set,
        makeApplet("cloud-config keys", api::kCloudConfigKeys.help, {}, {}, [](Invocation &run) {
            callAndPrint(run, api::kCloudConfigKeys, {}, printCloudConfigKeys);
        })};
}

} // namespace qd::cli
