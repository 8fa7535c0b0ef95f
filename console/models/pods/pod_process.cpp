// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/pod_process.h"

#include "console/models/common/form_field.h"

namespace qd::models {

void PodProcess::start(
    PodsModel *model, const QString &target, const QString &command, int columns, int rows)
{
    if (!model || !model->client())
        return finish(tr("Not connected to a cluster."));
    const auto words = splitFormField(tr("command"), command);
    if (!words)
        return finish(words.error().text());
    const QStringList parts = target.split(u'/');
    m_exec = std::make_unique<kubeclient::Exec>(
        *model->client(), parts.value(0), parts.value(1),
        kubeclient::ExecOptions{parts.value(2), *words, true, true});
    m_exec->resize(columns, rows);
    connect(m_exec.get(), &kubeclient::Exec::output, this, &PodProcess::output);
    connect(m_exec.get(), &kubeclient::Exec::finished, this, [this](const Result<int> &status) {
        finish(
            status ? tr("The command exited with status %1.").arg(*status) : status.error().text());
    });
    connect(model, &PodsModel::connectionChanged, m_exec.get(), [this] {
        finish(tr("The connection was closed."));
    });
    m_outcome.clear();
    Q_EMIT changed();
}

void PodProcess::write(const QByteArray &bytes)
{
    if (m_exec)
        m_exec->write(bytes);
}

void PodProcess::resize(int columns, int rows)
{
    if (m_exec)
        m_exec->resize(columns, rows);
}

void PodProcess::finish(const QString &outcome)
{
    m_outcome = outcome;
    m_exec.reset();
    Q_EMIT changed();
}

} // namespace qd::models
