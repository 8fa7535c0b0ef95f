// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/program.h"

#include "console/cli/core/compose_words.h"
#include "console/cli/core/help.h"
#include "console/cli/core/list_view.h"
#include "console/cli/core/stale_output.h"
#include "console/client/kube/kubeconfig.h"
#include "console/client/kube/open_context.h"
#include "console/client/session/renewal.h"
#include "shared/formats/kube/status.h"
#include "shared/net/security/verify.h"

namespace qd::cli {
namespace {

const QString kConfig = QStringLiteral("config");
const QString kProfile = QStringLiteral("profile");

/// For a user who is confined to namespaces, and so has no profile.
Result<Opened> openKubeconfig(const QString &path)
{
    QD_TRY_ASSIGN(file, kubeclient::Kubeconfig::read(path));
    const auto *context = file->find({});
    if (!context)
        return fail(code::notFound, path + " has no current context");
    QD_TRY_ASSIGN(transport, kubeclient::contextTransport(*context));
    return Opened{
        kubeclient::contextClient(
            {path, context->name, context->server(), context->ns, context->invited("namespaces")},
            *transport, {.isInvited = context->isInvitation()}),
        context->name};
}

} // namespace

Program::Program(const QList<Applet> &applets, Output &out, Open open)
    : m_applets(applets)
    , m_out(out)
    , m_open(std::move(open))
{
}

Program::~Program() = default;

void Program::run(const QStringList &words)
{
    m_line = parse(words, m_applets);
    if (answerAtOnce(m_line))
        return;
    const QStringList &command = m_line.applet->words;
    const QString profile = command.first() == u"compose" && command.last() != u"adopt"
                                ? takeComposeProfiles(m_line.values)
                                : m_line.values.text(kProfile);
    if (!m_line.applet->needsCluster) {
        begin();
        return;
    }
    const auto opened = m_line.values.has("kubeconfig")
                            ? openKubeconfig(m_line.values.text("kubeconfig"))
                            : m_open(m_line.values.text(kConfig), profile);
    if (!opened) {
        m_out.error(explain(opened.error()));
        // Of several profiles one must be named: that is a matter of the command line.
        end(opened.error().code == code::badInput ? exit_status::usage : exit_status::failed);
        return;
    }
    m_opened = *opened;
    if (!m_opened.prepare)
        return useClient();
    m_opened.prepare(
        m_line.values.has(m_line.applet->patientWith), this, [this](const auto &client) {
            if (m_over)
                return;
            if (!client) {
                m_out.error(explain(client.error()));
                return end(statusOf(client.error()));
            }
            m_opened.client = *client;
            useClient();
        });
}

void Program::useClient()
{
    if (const auto *renewal = session::Renewal::of(m_opened.client.get())) {
        connect(renewal, &session::Renewal::finished, this, [this](const QString &warning) {
            if (!warning.isEmpty())
                m_out.error(QStringLiteral("Warning: ") + visible(warning));
        });
    }
    const bool there = m_opened.client->state() == session::Client::State::Connected;
    if (there || m_line.values.has("kubeconfig") || m_line.values.has(m_line.applet->patientWith))
        begin();
    else
        awaitConnection();
}

bool Program::answerAtOnce(const CommandLine &line)
{
    using Kind = CommandLine::Kind;
    switch (line.kind) {
    case Kind::Help:
        m_out.bytes(
            (line.applet ? helpOf(*line.applet) : helpOfGroup(m_applets, line.group)).toUtf8());
        end(exit_status::done);
        return true;
    case Kind::Version:
        m_out.line(QStringLiteral("qdctl " QD_VERSION));
        end(exit_status::done);
        return true;
    case Kind::Wrong:
        m_out.error(line.complaint);
        end(exit_status::usage);
        return true;
    case Kind::Run:
        break;
    }
    return false;
}

void Program::awaitConnection()
{
    using session::Client;
    Client *const client = m_opened.client.get();
    connect(client, &Client::stateChanged, this, [this, client](Client::State state) {
        if (state != Client::State::Connected || m_over)
            return;
        client->disconnect(this);
        begin();
    });
    connect(client, &Client::trouble, this, [this, client](const Error &error) {
        m_troubles.append(error);
        // A client with a token tries no other address after a refusal.
        const bool isFinal = kubeclient::openContextOf(*client) &&
                             (error.code == code::denied || kube::httpCodeOf(error) == 401);
        if ((m_troubles.size() < m_opened.attempts && !isFinal) || m_over)
            return;
        client->disconnect(this);
        QStringList texts;
        int status = exit_status::cannotReach;
        for (const Error &each : std::as_const(m_troubles)) {
            texts.append(each.text());
            if (statusOf(each) != exit_status::cannotReach)
                status = exit_status::failed; // somebody answered, and refused
        }
        texts.removeDuplicates();
        m_out.error(QStringLiteral("Cannot reach the cluster \"%1\": %2")
                        .arg(m_opened.cluster, texts.join(QStringLiteral("; "))));
        end(status);
    });
}

void Program::begin()
{
    m_invocation = std::make_unique<Invocation>(m_line, m_out, m_opened.client.get());
    connect(m_invocation.get(), &Invocation::finished, this, &Program::end);
    if (m_opened.client) {
        // A revocation is permanent, so a command must not keep waiting for a reconnection.
        connect(m_opened.client.get(), &session::Client::trouble, this, [this](const Error &error) {
            if (!m_over &&
                error.detail.value(QStringLiteral("reason")) == security::reason::revoked)
                m_invocation->fail(error);
        });
    }
    if (usesListOptions(m_line))
        runListView(*m_invocation, m_opened.client.get());
    else
        runWithStaleness(*m_invocation);
}

void Program::interrupt()
{
    if (m_invocation)
        m_invocation->interrupt();
    else
        end(exit_status::interrupted);
}

void Program::end(int status)
{
    if (m_over)
        return;
    m_over = true;
    const auto *renewal = session::Renewal::of(m_opened.client.get());
    if (renewal && renewal->isRunning() && status != exit_status::interrupted) {
        connect(
            renewal, &session::Renewal::finished, this, [this, status] { Q_EMIT finished(status); },
            Qt::SingleShotConnection);
        return;
    }
    Q_EMIT finished(status);
}

} // namespace qd::cli
