// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/window/options.h"

#include "console/client/offline/demo_data.h"
#include "console/client/session/profile.h"
#include "shared/base/invalid.h"

#include <QCommandLineParser>
#include <cstdio>

namespace qd::window {
namespace {

/// Returns the names of the options that take a value.
QStringList describe(QCommandLineParser &parser)
{
    QStringList withValue;
    parser.setApplicationDescription(
        QStringLiteral("Graphical console for a Quarterdeck cluster."));
    const auto add = [&](const char *name, const char *what, const char *value = "") {
        if (*value != 0)
            withValue.append(QString::fromLatin1(name));
        parser.addOption(
            {QString::fromLatin1(name), QString::fromLatin1(what), QString::fromLatin1(value)});
    };
    add("config", "Directory of profiles and keys (default: ~/.config/quarterdeck).", "DIR");
    add("profile", "Connect to this profile on startup. May be repeated.", "NAME");
    add("read-only", "Refuse every change to any cluster.");
    add("open", "Open a capture file. May be repeated.", "FILE");
    add("local",
        "Start a local cluster and connect to it. The cluster stops when the window closes.");
    add("containers", "With --local: run the nodes as root, which containers need.");
    add("nodes", "With --local: number of nodes (default: 3).", "N");
    add("dir", "With --local: state directory of the nodes (default: .qd/local).", "DIR");
    add("base", "With --local: loopback address of the first node (default: 127.0.0.11).", "ADDR");
    add("demo", "Show a demo cluster with sample data.");
    add("demo-kind",
        "Demo data set: normal, hostile, mesh, empty, loading, failing, N (units), keys:N or "
        "fleet:N "
        "(machines).",
        "KIND");
    add("theme", "Color theme: dark or light (default: the last one used, initially dark).",
        "THEME");
    add("size", "Window size (default: the last one used, initially 1280x800).", "WxH");
    add("screenshot", "Save a screenshot and the accessible text of every view to DIR, then exit.",
        "DIR");
    add("scene", "With --screenshot: only views whose name contains TEXT.", "TEXT");
    add("drive", "Replay the key presses, clicks and screenshot commands in FILE, then exit.",
        "FILE");
    parser.addHelpOption();
    parser.addVersionOption();
    return withValue;
}

Result<QSize> sizeOf(const QString &text)
{
    const QStringList parts = text.split(QLatin1Char('x'));
    const QSize size(parts.value(0).toInt(), parts.value(1).toInt());
    if (parts.size() != 2 || size.width() < 320 || size.height() < 240 || size.width() > 8192 ||
        size.height() > 8192)
        return invalid(
            QStringLiteral("Invalid size \"%1\"; expected WxH from 320x240 to 8192x8192.")
                .arg(text));
    return size;
}

} // namespace

bool requestsHelpOrVersion(const QStringList &arguments)
{
    QCommandLineParser parser;
    describe(parser);
    return parser.parse(arguments) &&
           (parser.isSet(QStringLiteral("help")) || parser.isSet(QStringLiteral("version")));
}

Result<Options> readOptions(const QStringList &arguments)
{
    QCommandLineParser parser;
    const QStringList withValue = describe(parser);
    if (!parser.parse(arguments))
        return invalid(parser.errorText());
    if (parser.isSet(QStringLiteral("help")))
        parser.showHelp(0);
    if (parser.isSet(QStringLiteral("version")))
        parser.showVersion();
    if (!parser.positionalArguments().isEmpty())
        return invalid(QStringLiteral("Unexpected argument \"%1\". See --help.")
                           .arg(parser.positionalArguments().constFirst()));
    for (const QString &name : withValue) {
        if (parser.values(name).contains(QString()))
            return invalid(QStringLiteral("--%1 cannot be empty.").arg(name));
    }
    const auto text = [&parser](const char *name, const QString &otherwise = {}) {
        const QString key = QString::fromLatin1(name);
        return parser.isSet(key) ? parser.value(key) : otherwise;
    };
    Options out;
    out.configFolder = text("config", session::configFolder());
    out.profiles = parser.values(QStringLiteral("profile"));
    out.captures = parser.values(QStringLiteral("open"));
    out.readOnly = parser.isSet(QStringLiteral("read-only"));
    out.local = parser.isSet(QStringLiteral("local"));
    out.localContainers = parser.isSet(QStringLiteral("containers"));
    out.localNodes = text("nodes").toInt();
    out.localDir = text("dir", QStringLiteral(".qd/local"));
    out.localBase = text("base");
    out.screenshotDir = text("screenshot");
    out.sceneFilter = text("scene");
    out.driveFile = text("drive");
    const bool invented = parser.isSet(QStringLiteral("demo")) || !out.screenshotDir.isEmpty();
    out.demoKind = text("demo-kind", invented ? QStringLiteral("normal") : QString());
    if (!out.demoKind.isEmpty() && !demo::DemoData::isKind(out.demoKind))
        return invalid(
            QStringLiteral("Unknown demo \"%1\". Available: normal, hostile, mesh, empty, loading, "
                           "failing, N, keys:N, fleet:N.")
                .arg(out.demoKind));
    const QString theme = text("theme");
    if (!theme.isEmpty())
        out.dark = theme == QLatin1String("dark");
    if (!theme.isEmpty() && !*out.dark && theme != QLatin1String("light"))
        return invalid(QStringLiteral("Unknown theme \"%1\". Available: dark, light.").arg(theme));
    if (parser.isSet(QStringLiteral("nodes")) && (out.localNodes < 1 || out.localNodes > 9))
        return invalid(QStringLiteral("--nodes must be from 1 to 9."));
    const auto size = sizeOf(text("size", QStringLiteral("1280x800")));
    if (!size)
        return fail(size.error());
    if (parser.isSet(QStringLiteral("size")))
        out.size = *size;
    return out;
}

} // namespace qd::window
