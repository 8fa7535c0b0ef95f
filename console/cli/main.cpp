// SPDX-License-Identifier: GPL-3.0-or-later
// qdctl: the client without a window.
#include "console/cli/core/applets.h"
#include "console/cli/core/interrupt.h"
#include "console/cli/core/program.h"
#include "shared/base/locale_warning.h"
#include "shared/base/terminal_filter.h"

#include <QCoreApplication>
#include <QFileInfo>
#include <QLoggingCategory>
#include <openssl/crypto.h>

/// A link to it called fleetctl is fleetctl, with its own help.
static QStringList wordsOf(const QStringList &arguments)
{
    QStringList words = arguments.mid(1);
    if (QFileInfo(arguments.value(0)).fileName() != QLatin1String("fleetctl"))
        return words;
    if (words.value(0) == QLatin1String("--help"))
        words[0] = QStringLiteral("help");
    return QStringList{QStringLiteral("fleet")} + words;
}

int main(int argc, char **argv)
{
    qd::ignoreLocaleWarning();
    qd::filterTerminalOutput();
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr); // its clean-up would only delay the exit
    QCoreApplication app(argc, argv);
    QCoreApplication::setApplicationName(QStringLiteral("qdctl"));
    QCoreApplication::setApplicationVersion(QStringLiteral(QD_VERSION));
    // What happens on the way is for those who ask by QT_LOGGING_RULES, which outranks this.
    QLoggingCategory::setFilterRules(QStringLiteral("qd.*.info=false\nqd.*.debug=false"));
    qd::cli::Output out = qd::cli::Output::standard();
    qd::cli::Interrupt interrupt;
    qd::cli::Program program(qd::cli::applets(), out, qd::cli::openProfile);
    QObject::connect(
        &interrupt, &qd::cli::Interrupt::raised, &program, &qd::cli::Program::interrupt);
    // Queued: what ends at once ends before the event loop has begun.
    QObject::connect(
        &program, &qd::cli::Program::finished, &app, &QCoreApplication::exit, Qt::QueuedConnection);
    program.run(wordsOf(QCoreApplication::arguments()));
    return QCoreApplication::exec();
}
