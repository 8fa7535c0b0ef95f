// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/edit_frame.h"
#include "console/cli/core/editor.h"
#include "console/cli/core/named_node.h"
#include "console/cli/core/unit_progress.h"
#include "console/client/api/unit_edit.h"
#include "shared/os/text_file.h"

namespace qd::cli {
namespace {

using session::NodeUnitFiles;
using session::NodeUnitsApi;

const QString kUnit = QStringLiteral("UNIT");
const QString kFull = QStringLiteral("full");
const QString kFile = QStringLiteral("file");

/// One edit: reads what there is, has it changed, and writes it only over what was read.
class Edit : public QObject {
public:
    Edit(Invocation &run, const NodeUnitsApi &engine)
        : m_run(run)
        , m_engine(engine)
        , m_unit(unitName(run.values().text(kUnit)))
        , m_full(run.values().has(kFull))
    {
        run.settle(m_engine.files(m_unit), [this](const Result<NodeUnitFiles> &files) {
            const bool isNew = !files && files.error().code == code::notFound && m_full &&
                               m_run.values().has(QStringLiteral("force"));
            if (!files && !isNew)
                return m_run.fail(files.error());
            if (files) {
                m_files = *files;
                m_unit = files->name;
            }
            begin();
        });
    }

private:
    const UnitText &own() const { return m_full ? m_files.ownFile : m_files.ownDropIn; }
    void begin()
    {
        const QString path = m_run.values().text(kFile);
        if (path.isEmpty())
            return openEditor();
        const auto text = asUnitText(path, readTextFileOrStdin(path, kMaxUnitFileBytes));
        if (!text)
            return m_run.fail(text.error());
        save(*text);
    }
    void openEditor()
    {
        QString text = own().text;
        if (m_full && own().sum.isEmpty() && !m_files.files.isEmpty())
            text = m_files.files.first().text;
        if (!m_full)
            text = framed(own(), m_files.files);
        m_before = m_full ? text : own().text;
        m_editor.open(
            m_full ? m_unit : QStringLiteral("override.conf"), text,
            [this](const QString &edited) { editorEnded(edited); });
    }
    void editorEnded(const QString &text)
    {
        const QString wanted = m_full ? text : unframed(text);
        if (wanted.trimmed().isEmpty() || wanted == m_before) {
            m_run.out().note(QStringLiteral("Editing \"%1\" canceled: %2.")
                                 .arg(
                                     own().path, wanted.trimmed().isEmpty()
                                                     ? QStringLiteral("temporary file is empty")
                                                     : QStringLiteral("nothing has changed")));
            return m_run.finish();
        }
        save(wanted);
    }
    void tellProblems(const QString &text)
    {
        for (const UnitDiagnostic &problem :
             session::checkEdit(m_unit, text, m_full, m_files.files))
            m_run.out().note(
                QStringLiteral("%1:%2: %3").arg(m_unit).arg(problem.line).arg(problem.message));
    }
    void save(const QString &text)
    {
        if (m_full && text.trimmed().isEmpty())
            return m_run.fail(
                {code::badInput,
                 QStringLiteral(
                     "The unit file is empty. To discard your changes to a unit, use revert."),
                 {},
                 nullptr});
        tellProblems(text);
        const bool reload = !m_run.values().has(QStringLiteral("no-reload"));
        m_run.settle(
            m_engine.save({m_unit, m_full, text, own().sum, reload}),
            [this](const Result<UnitText> &file) {
                if (!file) {
                    m_editor.keepFile();
                    return m_run.fail(file.error());
                }
                m_run.succeed(
                    codec::toJson(*file), visible(
                                              (file->sum.isEmpty() ? QStringLiteral("removed ")
                                                                   : QStringLiteral("written ")) +
                                              file->path));
            });
    }

    Invocation &m_run;
    NodeUnitsApi m_engine;
    QString m_unit;
    bool m_full;
    NodeUnitFiles m_files;
    Editor m_editor{m_run};
    QString m_before;
};

/// "# PATH", then the file, as systemctl cat has it.
void cat(Invocation &run, const NodeUnitsApi &engine, QStringList units, bool isFirst)
{
    if (units.isEmpty())
        return run.finish();
    const QString unit = units.takeFirst();
    run.then(engine.files(unit), [&run, engine, units, isFirst](const NodeUnitFiles &found) {
        if (run.json()) {
            run.out().jsonLine(
                {{QStringLiteral("unit"), found.name},
                 {QStringLiteral("files"), jsonArrayOf(found.files)}});
        }
        bool isNext = !isFirst;
        for (const UnitText &file : found.files) {
            if (run.json())
                break;
            if (std::exchange(isNext, true))
                run.out().line({});
            run.out().line(
                run.out().coloured(QStringLiteral("# ") + visible(file.path), Tone::Head));
            const QString text = file.text.endsWith(u'\n') ? file.text.chopped(1) : file.text;
            run.out().line(text);
        }
        cat(run, engine, units, false);
    });
}

} // namespace

QD_COMMAND(470)
Applet systemctlCatApplet()
{
    Applet out;
    out.words = QStringList{"systemctl", "cat"};
    out.summary = "Show the unit files and drop-ins of units on a node.";
    out.arguments = {{kUnit, "unit name, e.g. ssh.service", Argument::Count::Many}};
    out.options = {nodeOption()};
    out.examples = QStringList{"qdctl systemctl cat ssh.service --node node-2"};
    out.run = [](Invocation &run) {
        withEngine(run, [&run](const NodeUnitsApi &engine) {
            cat(run, engine, unitNames(run.values().all(kUnit)), true);
        });
    };
    return out;
}

QD_COMMAND(480)
Applet systemctlEditApplet()
{
    Applet out;
    out.words = QStringList{"systemctl", "edit"};
    out.summary = "Edit a drop-in or the full file of a unit on a node.";
    out.details =
        "Opens $SYSTEMD_EDITOR, $EDITOR or $VISUAL locally, saves the result on the node as\n"
        "override.conf, and reloads the unit engine. Concurrent changes to the file are not\n"
        "overwritten. Invalid lines are reported, but the file is still saved.";
    out.arguments = {{kUnit, "unit name, e.g. ssh.service"}};
    out.options = {
        nodeOption(),
        {kFull, {}, "edit the full unit file instead of a drop-in"},
        {"force", {}, "with --full, create the unit if it does not exist"},
        {kFile, "FILE", "read the content from FILE (- for standard input) instead of an editor"},
        {"no-reload", {}, "do not reload the unit engine after saving"}};
    out.examples = QStringList{
        "qdctl systemctl edit ssh.service --node node-2",
        "printf '[Service]\\nNice=5\\n' | qdctl systemctl edit ssh.service --node node-2 --file -"};
    out.exits = QStringList{"1 the request was rejected, or the file was changed concurrently"};
    out.run = [](Invocation &run) {
        withEngine(run, [&run](const NodeUnitsApi &engine) {
            run.keep(std::make_unique<Edit>(run, engine));
        });
    };
    return out;
}

} // namespace qd::cli
