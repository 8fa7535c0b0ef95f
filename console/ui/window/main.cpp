// SPDX-License-Identifier: GPL-3.0-or-later
// quarterdeck: the console's window.
#include "console/models/common/background_work.h"
#include "console/models/common/preferences.h"
#include "console/ui/window/automation/driver.h"
#include "console/ui/window/automation/scenes.h"
#include "console/ui/window/local_nodes.h"
#include "console/ui/window/look.h"
#include "console/ui/window/options.h"
#include "console/ui/window/remote_connector.h"
#include "shared/base/locale_warning.h"
#include "shared/base/terminal_filter.h"
#include "shared/os/bundle.h"
#include "shared/os/user_session.h"

#include <QDir>
#include <QFileInfo>
#include <QFont>
#include <QFontDatabase>
#include <QGuiApplication>
#include <QQuickWindow>
#include <cstdio>

using namespace qd;

namespace {

/// For screenshots and --drive, whose results must not depend on an earlier run.
constexpr QSize kScriptedSize(1280, 800);

int complain(const Error &error)
{
    os::reportFatalError("quarterdeck: " + error.text());
    return error.code == code::badInput ? 2 : 1;
}

QString beside(const char *program)
{
    return QCoreApplication::applicationDirPath() + QLatin1Char('/') + QLatin1String(program);
}

/// Ends the event loop from within a callback, also before it has begun.
void endWith(int status)
{
    QMetaObject::invokeMethod(
        qApp, [status] { QCoreApplication::exit(status); }, Qt::QueuedConnection);
}

int photograph(const window::Options &options)
{
    window::takePictures(
        options.screenshotDir, options.sceneFilter, options.dark.value_or(true),
        options.size.value_or(kScriptedSize),
        [](const Result<void> &result) { endWith(result ? 0 : complain(result.error())); });
    return QCoreApplication::exec();
}

/// Plays the driver's file on the window, then ends the program.
Result<void> drive(window::Stage &stage, const QString &file)
{
    const auto lines = window::Driver::read(file);
    if (!lines)
        return fail(lines.error());
    const QString folder = QFileInfo(file).absolutePath();
    auto driver =
        std::make_unique<window::Driver>(stage.window(), folder, *lines, stage.window()).release();
    driver->play([&stage](const Result<void> &result) {
        if (!result)
            complain(result.error());
        stage.window()->setProperty("driven", bool(result));
        if (!stage.window()->close()) // the close guard is asking
            Q_EMIT qApp->lastWindowClosed();
    });
    return {};
}

/// Connects to the clusters and opens the captures that the command line names.
Result<void>
openSources(models::Clusters &clusters, const window::Options &options, window::LocalNodes *nodes)
{
    models::ConsoleSession *const first = clusters.current();
    clusters.setRecording(true);
    if (options.readOnly)
        clusters.lockReadOnly();
    if (nodes)
        first->setNotice(QCoreApplication::translate("Window", "Starting a local cluster…"));
    for (const QString &profile : nodes ? QStringList() : options.profiles)
        clusters.open(profile);
    for (const QString &file : options.captures) {
        if (const auto loaded = clusters.loadCapture(file); !loaded)
            return loaded;
    }
    clusters.setCurrent(first);
    if (nodes) {
        nodes->up([first, nodes](const Result<void> &result) {
            first->setNotice(result ? QString() : result.error().text());
            if (result)
                first->connectTo(QStringLiteral("local"));
            if (!nodes->shortfall().isEmpty())
                Q_EMIT first->failed(
                    QCoreApplication::translate("Window", "This cluster cannot run applications"),
                    nodes->shortfall());
        });
    }
    return {};
}

int show(models::Connector &connector, const window::Options &options, window::LocalNodes *nodes)
{
    const SystemClock clock;
    const bool isScripted = !options.driveFile.isEmpty();
    if (options.demoKind.isEmpty() && isScripted)
        models::Preferences::instance().setScriptedDirectory(options.configFolder);
    else if (options.demoKind.isEmpty())
        models::Preferences::instance().setDirectory(options.configFolder);
    window::Stage stage(connector, clock);
    window::Look look(options.configFolder);
    if (!isScripted) // a drive file names items by their English text
        stage.translate(QLocale::system().uiLanguages());
    const QSize size = options.size.value_or(isScripted ? kScriptedSize : look.size());
    if (const auto opened = stage.open(options.dark.value_or(isScripted || look.dark()), size);
        !opened)
        return complain(opened.error());
    if (auto *const remote = dynamic_cast<window::RemoteConnector *>(&connector))
        remote->setPrompter(stage.shells().prompts()->prompter());
    if (!isScripted)
        look.follow(stage.window());
    if (!isScripted && !options.size)
        look.followGeometry(stage.window());
    stage.window()->requestActivate();
    if (const auto opened = openSources(stage.clusters(), options, nodes); !opened)
        return complain(opened.error());
    if (!options.driveFile.isEmpty()) {
        if (const auto begun = drive(stage, options.driveFile); !begun)
            return complain(begun.error());
    }
    // The nodes that the window hosts go with it.
    const auto quit = [&] {
        const bool driven =
            options.driveFile.isEmpty() || stage.window()->property("driven").toBool();
        const int status = driven ? 0 : 1;
        stage.clusters().disconnectAll();
        if (!nodes) {
            endWith(status);
            return;
        }
        nodes->down([status](const Result<void> &result) {
            endWith(result ? status : complain(result.error()));
        });
    };
    QObject::connect(qApp, &QGuiApplication::lastWindowClosed, &stage.clusters(), [&] {
        models::BackgroundWork::whenNoneIsLeft(&stage.clusters(), quit);
    });
    return QCoreApplication::exec();
}

int showLocal(const window::Options &options)
{
    window::LocalNodes nodes(
        {beside("quarterdeckd"), QDir(options.localDir).absolutePath(), options.localNodes,
         options.localBase, options.localContainers});
    window::RemoteConnector connector(nodes.configFolder(), beside("qdctl"));
    return show(connector, options, &nodes);
}

/// Returns the variables that it has set, which child processes must not inherit.
QByteArrayList useBundledFiles()
{
    // The host's GL drivers need the host's versions of libraries that the archive has too.
    QQuickWindow::setGraphicsApi(QSGRendererInterface::Software);
    QByteArrayList names;
    for (const auto &[name, value] :
         {std::pair{"FONTCONFIG_FILE", os::bundlePath("share/fonts/fonts.conf")},
          // The display sends the keymap, but xkbcommon fails unless one data directory exists.
          {"XKB_CONFIG_EXTRA_PATH", os::bundlePath("share")},
          {"QT_XCB_GL_INTEGRATION", "none"}}) {
        if (!qEnvironmentVariableIsSet(name) && qputenv(name, QFile::encodeName(value)))
            names << name;
    }
    return names;
}

/// For a package that has no fontconfig. It is tested only with the software renderer.
void usePackagedFonts()
{
    const QDir fonts(beside("../share/quarterdeck/fonts"));
    if (!fonts.exists())
        return;
    QQuickWindow::setGraphicsApi(QSGRendererInterface::Software);
    for (const QFileInfo &font : fonts.entryInfoList(QDir::Files))
        QFontDatabase::addApplicationFont(font.filePath());
}

} // namespace

int main(int argc, char **argv)
{
    qd::ignoreLocaleWarning();
    qd::filterTerminalOutput();
    QCoreApplication::setApplicationName(QStringLiteral("quarterdeck"));
    QCoreApplication::setApplicationVersion(QStringLiteral(QD_VERSION));
    if (const QStringList arguments(argv, argv + argc); window::requestsHelpOrVersion(arguments)) {
        const QCoreApplication app(argc, argv); // QGuiApplication aborts without a display
        return window::readOptions(arguments) ? 0 : 2;
    }
    window::Stage::prepare();
    const QByteArrayList variables = os::isPortable() ? useBundledFiles() : QByteArrayList();
    QGuiApplication app(argc, argv);
    for (const QByteArray &name : variables) {
        QFontDatabase::families(); // reads the configuration
        qunsetenv(name.constData());
    }
    usePackagedFonts();
    QGuiApplication::setQuitOnLastWindowClosed(false);
    QGuiApplication::setFont(QFont(QStringLiteral("Inter"), 10));
    const auto options = window::readOptions(QCoreApplication::arguments());
    if (!options)
        return complain(options.error());
    if (!options->screenshotDir.isEmpty())
        return photograph(*options);
    if (options->local)
        return showLocal(*options);
    if (!options->demoKind.isEmpty()) {
        demo::DemoConnector connector(options->demoKind);
        return show(connector, *options, nullptr);
    }
    window::RemoteConnector connector(options->configFolder, beside("qdctl"));
    return show(connector, *options, nullptr);
}
