// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/client/capture/recorder.h"
#include "shared/base/system_clock.h"

namespace qd::cli {
namespace {

constexpr qint64 kMaxCaptureSeconds = 24 * 60 * 60;

void recordCapture(Invocation &run)
{
    const qint64 seconds = run.values().number(QStringLiteral("duration"), 0);
    if (seconds > kMaxCaptureSeconds)
        return run.wrongUsage(QStringLiteral("--duration is at most %1.").arg(kMaxCaptureSeconds));
    auto *const recorder =
        run.keep(std::make_unique<capture::Recorder>(run.client(), kSystemClock));
    const auto save = [&run](const Result<capture::Capture> &capture) {
        const auto saved = capture.and_then([&run](const capture::Capture &recorded) {
            return recorded.save(run.values().text(QStringLiteral("FILE")));
        });
        saved ? run.finish() : run.fail(saved.error());
    };
    QTimer *const timer = run.keep(std::make_unique<QTimer>());
    timer->setSingleShot(true);
    timer->callOnTimeout(
        recorder, [recorder, save] { recorder->snapshot().spawn(recorder, save); });
    run.onInterrupt([&run, timer] {
        timer->isActive() ? timer->start(0) : run.finish(exit_status::interrupted);
    });
    recorder->start();
    timer->start(std::chrono::seconds(seconds));
}

} // namespace

QD_COMMAND(430)
Applet captureApplet()
{
    Applet applet;
    applet.words = QStringList{"capture"};
    applet.summary = "Save the cluster's state and recent events to a file.";
    applet.details = "Open the file with quarterdeck --open FILE. It holds no store values,\n"
                     "Secrets, unit files or logs. Ctrl+C ends the recording early and saves it.";
    applet.arguments = {{"FILE", "the file to write, usually NAME.qdcapture"}};
    applet.options = {
        {.name = "duration",
         .value = "SECONDS",
         .help = "also record changes for this long",
         .number = true}};
    applet.examples = QStringList{"qdctl capture incident.qdcapture --duration 600"};
    applet.json = false;
    applet.run = recordCapture;
    return applet;
}

} // namespace qd::cli
