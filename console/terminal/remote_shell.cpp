// SPDX-License-Identifier: GPL-3.0-or-later
#include "remote_shell.h"

namespace qd::terminal {

RemoteShell::RemoteShell(ssh::Target target, QString name, QObject *parent)
    : TerminalSession(parent)
    , m_target(std::move(target))
    , m_name(std::move(name))
{
    connect(this, &RemoteShell::changed, this, [this] { setLive(m_phase == Open); });
    connect(this, &RemoteShell::input, this, [this](const QByteArray &bytes) {
        if (m_channel)
            m_channel->write(bytes);
    });
    connect(this, &RemoteShell::resized, this, [this] {
        if (m_channel && m_phase == Open)
            m_channel->resize({columns(), rows()});
    });
}

RemoteShell::~RemoteShell() = default;

QString RemoteShell::place() const
{
    return m_target.user + u'@' + ssh::hostText(m_target.host, m_target.port);
}

QString RemoteShell::title() const
{
    return screen().title().isEmpty() ? m_name : screen().title();
}

void RemoteShell::open()
{
    m_channel.reset();
    m_connection = std::make_unique<ssh::Connection>(m_target);
    m_trouble.clear();
    m_phase = Connecting;
    using ssh::Connection;
    connect(m_connection.get(), &Connection::ready, this, &RemoteShell::begin);
    connect(m_connection.get(), &Connection::ended, this, [this](const Error &error) {
        end(sentenceOf(error));
    });
    connect(m_connection.get(), &Connection::hostKeyShown, this, [this](const ssh::HostKey &key) {
        m_key = key;
        if (key.standing == ssh::HostKey::Standing::New)
            m_phase = Asking;
        Q_EMIT changed();
    });
    // A program that was cut off has given nothing back.
    resetModes();
    m_connection->open();
    Q_EMIT changed();
}

void RemoteShell::trust()
{
    if (m_phase != Asking)
        return;
    m_phase = Connecting;
    // Where it cannot be written down, the question comes again next time.
    (void)m_connection->trust();
    Q_EMIT changed();
}

void RemoteShell::refuse()
{
    if (m_phase == Asking)
        end(QStringLiteral("You have not trusted the key of %1.").arg(m_key.host));
}

void RemoteShell::begin()
{
    const Size size = screen().size();
    m_channel =
        m_connection->run({}, {QStringLiteral("xterm-256color"), {size.columns, size.rows}, false});
    connect(m_channel.get(), &ssh::Channel::received, this, &RemoteShell::take);
    connect(m_channel.get(), &ssh::Channel::ended, this, [this](int status, const Error &trouble) {
        if (!trouble.code.isEmpty())
            end(sentenceOf(trouble));
        else if (status != 0)
            end(QStringLiteral("The shell has ended with status %1.").arg(status));
        else
            end(QStringLiteral("The shell has ended."));
    });
    m_phase = Open;
    Q_EMIT changed();
}

void RemoteShell::take(const QByteArray &bytes)
{
    const QString before = screen().title();
    write(bytes);
    if (screen().title() != before)
        Q_EMIT changed();
}

void RemoteShell::replay(const QByteArray &bytes)
{
    m_phase = Open;
    Q_EMIT changed();
    take(bytes);
}

void RemoteShell::end(const QString &why)
{
    if (m_phase == Ended)
        return; // the connection ends with its last shell
    m_phase = Ended;
    m_trouble = why;
    Q_EMIT changed();
    // Later: this may be a call of theirs.
    const auto letGo = [this] {
        if (m_phase != Ended)
            return;
        m_channel.reset();
        m_connection.reset();
    };
    QMetaObject::invokeMethod(this, letGo, Qt::QueuedConnection);
}

QString RemoteShell::sentenceOf(const Error &error) const
{
    if (error.code == ssh::codeHostKey)
        return ssh::changedWarning(m_key, m_target.knownHosts).section(u'\n', 3);
    const bool hasKeys = !m_target.keyFile.isEmpty() || qEnvironmentVariableIsSet("SSH_AUTH_SOCK");
    if (error.code != code::denied)
        return error.text();
    return hasKeys ? QStringLiteral("%1 accepts none of your keys.").arg(place())
                   : QStringLiteral("You have no key to show: there is no ssh-agent, and no key "
                                    "file is named.");
}

} // namespace qd::terminal
