// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/container_process.h"

#include "console/models/common/form_field.h"

namespace qd::models {

void ContainerProcess::setClient(session::Client *client)
{
    m_client = client;
    if (isRunning())
        finish(tr("The connection was closed."));
}

void ContainerProcess::start(
    PodsModel *pods, const QString &target, const QString &command, int columns, int rows)
{
    if (pods ? !pods->client() : !m_client)
        return finish(tr("Not connected to a cluster."));
    const auto words = splitFormField(tr("command"), command);
    if (!words)
        return finish(words.error().text());
    const auto ended = [this](const Result<std::optional<int>> &result) {
        if (!result)
            return finish(result.error().text());
        const std::optional<int> status = *result;
        finish(
            status ? tr("The command exited with status %1.").arg(*status)
                   : tr("The command ended with an unknown status."));
    };
    const QStringList parts = target.split(u'/');
    if (pods) {
        const kubeclient::ExecOptions options{parts.value(2), *words, true, true};
        m_exec =
            std::make_unique<kubeclient::Exec>(*pods->client(), parts[0], parts.value(1), options);
        m_exec->resize(columns, rows);
        connect(m_exec.get(), &kubeclient::Exec::output, this, &ContainerProcess::output);
        connect(m_exec.get(), &kubeclient::Exec::finished, this, ended);
    } else {
        const api::ContainerExec request{
            .name = parts.value(1),
            .node = parts[0],
            .command = *words,
            .environment = QStringList{"TERM=xterm-256color"},
            .input = true,
            .terminal = true,
            .columns = columns,
            .rows = rows};
        m_stream = std::make_unique<session::ContainerStream>(*m_client, request);
        connect(m_stream.get(), &session::ContainerStream::output, this, &ContainerProcess::output);
        connect(m_stream.get(), &session::ContainerStream::finished, this, ended);
    }
    m_outcome.clear();
    Q_EMIT changed();
}

void ContainerProcess::write(const QByteArray &bytes)
{
    if (m_stream)
        m_stream->write(bytes);
    if (m_exec)
        m_exec->write(bytes);
}

void ContainerProcess::resize(int columns, int rows)
{
    if (m_stream)
        m_stream->resize(columns, rows);
    if (m_exec)
        m_exec->resize(columns, rows);
}

void ContainerProcess::finish(const QString &outcome)
{
    m_outcome = outcome;
    m_stream.reset();
    m_exec.reset();
    Q_EMIT changed();
}

} // namespace qd::models
