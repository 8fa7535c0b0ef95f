// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/window/hosted_runner.h"

#include "console/client/ssh/passphrase_cache.h"
#include "console/scripting/repl_input.h"
#include "console/scripting/script_supervisor.h"
#include "shared/base/string_utils.h"

namespace qd::window {
namespace {

class HostedRunner final : public models::ScriptRunner {
public:
    HostedRunner(const QString &program, const QStringList &session)
        : m_program(program)
        , m_session(session)
        , m_supervisor(program, session, {})
    {
        using scripting::OutputKind;
        using scripting::ScriptSupervisor;
        static_assert(int(Kind::Message) == int(OutputKind::Message));
        connect(
            &m_supervisor, &ScriptSupervisor::output, this,
            [this](const QString &line, OutputKind kind) { Q_EMIT output(line, Kind(kind)); });
        connect(&m_supervisor, &ScriptSupervisor::ready, this, &ScriptRunner::ready);
        connect(&m_supervisor, &ScriptSupervisor::finished, this, &ScriptRunner::finished);
        connect(
            &m_supervisor, &ScriptSupervisor::permissionWanted, this,
            [this](const QString &kind, const QString &subject) {
                Q_EMIT permissionWanted({m_name, m_digest, kind, subject});
            });
        m_supervisor.setPrompts(true);
    }

    void start(const QString &text, const QString &fileName) override
    {
        const ssh::PassphraseHandover handover; // the script's process logs in to the jump host too
        m_supervisor.setEnvironment(handover.environment());
        m_supervisor.setDryRun(options().dryRun);
        m_supervisor.setReadOnly(options().readOnly);
        m_supervisor.setExtensionRequest(options().extension);
        m_supervisor.setDirectory(options().directory);
        m_name = fileName;
        m_digest = sha256Hex(text.toUtf8());
        if (options().repl)
            m_supervisor.startRepl(options().arguments);
        else if (!options().modulePath.isEmpty())
            m_supervisor.startModule(options().modulePath, options().arguments);
        else
            m_supervisor.startText(text, fileName, options().arguments);
    }
    void stop() override { m_supervisor.stop(); }
    std::unique_ptr<ScriptRunner> clone() const override
    {
        return makeHostedRunner(m_program, m_session);
    }
    bool isComplete(const QString &input) const override
    {
        return scripting::isCompleteInput(input);
    }
    void evaluate(const QString &input) override { m_supervisor.evaluate(input); }
    void interrupt() override { m_supervisor.interrupt(); }
    void answerPermission(const PermissionRequest &request, bool isGranted) override
    {
        m_supervisor.answerPermission(request.kind, request.subject, isGranted);
    }

private:
    QString m_program;
    QStringList m_session;
    QString m_name;
    QString m_digest;
    scripting::ScriptSupervisor m_supervisor;
};

} // namespace

std::unique_ptr<models::ScriptRunner>
makeHostedRunner(const QString &program, const QStringList &session)
{
    return std::make_unique<HostedRunner>(program, session);
}

} // namespace qd::window
