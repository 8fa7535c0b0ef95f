// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/command_log.h"
#include "tests/simulation/operations/disk.h"
#include "tests/simulation/operations/world.h"

#include <QCommandLineParser>
#include <QLoggingCategory>
#include <QTemporaryDir>

#include <bitset>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

namespace qd::opsim {
namespace {

/// Consecutive seeds share their workflows and their prepared cluster.
constexpr int kSeedsPerCluster = 20;
constexpr qint64 kMaxRunMs = 1'200'000;
/// Without faults, a wish must have finished or be reported within this time.
constexpr qint64 kMaxSettleMs = 180'000;
/// A sweep's case kPowerCutCases + N cuts the power of each node with unsynced files at effect N.
constexpr int kPowerCutCases = 100'000;

/// In memory that the children share.
struct Totals {
    int effects;                  ///< of the latest run
    std::bitset<4096> isUnsynced; ///< by effect of the run without a fault
    int runs;
    int failures;
    int excused;
    qint64 simulatedMs;
};
Totals *g_totals = nullptr;
int g_maxFailures = 1;
bool g_hasFaults = true;

/// Crashed agents are never destroyed, so each run needs a process. Returns its wait status.
int runInChild(const std::function<void()> &body)
{
    const pid_t child = fork();
    if (child == 0) {
        body();
        _exit(0);
    }
    int status = 0;
    return child < 0 || waitpid(child, &status, 0) != child ? W_EXITCODE(1, 0) : status;
}

/// Counts and prints a failure, and then returns false.
bool inChild(const QString &arguments, const std::function<void()> &body)
{
    const int status = g_totals->failures < g_maxFailures ? runInChild(body) : 0;
    if (status != 0) {
        ++g_totals->failures;
        printf(
            "FAILED (%s): ./qd simulate operations %s --trace\n",
            WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "see above", qPrintable(arguments));
    }
    return status == 0;
}

void runTasks(Task<> (Workflow::*task)(), int maxDelayMs)
{
    size_t running = world().workflows.size();
    for (const auto &workflow : world().workflows) {
        after(between(0, maxDelayMs), outside(), [&running, &workflow, task] {
            (*workflow.*task)().spawn(qApp, [&running](const Result<void> &done) {
                if (!done)
                    violated("a command keeps failing: " + done.error().text());
                --running;
            });
        });
    }
    const qint64 startMs = nowMs();
    while (running > 0) {
        advance(500);
        if (nowMs() - startMs > kMaxRunMs)
            violated("a user waits for ever");
    }
}

/// Empty once every wish is fulfilled, and health is clean again.
QString whatRemains()
{
    QStringList expected;
    for (const auto &workflow : world().workflows) {
        if (const QString left = workflow->unfinished(); !left.isEmpty())
            return left;
        expected += workflow->leftovers();
    }
    for (const HealthProblem &problem : world().problems()) {
        if (!expected.contains(problem.rule))
            return problem.summary + ": " + problem.cause;
    }
    return world().leader() < 0 ? "no node leads" : "";
}

/// Every wish finishes. Beside other workflows, it may instead show in health.
void settle()
{
    const qint64 startMs = nowMs();
    for (int stableSeconds = 0; nowMs() < std::max(startMs, world().calmAtMs) + kMaxSettleMs;
         advance(1'000)) {
        stableSeconds = world().isCalm() && whatRemains().isEmpty() ? stableSeconds + 1 : 0;
        if (stableSeconds == 3)
            return;
    }
    QStringList rules;
    for (const HealthProblem &problem : world().problems())
        rules += problem.rule;
    const QString health = "; health shows [" + rules.join(u' ') + u']';
    bool isExcused = false;
    for (const auto &workflow : world().workflows) {
        if (workflow->unfinished().isEmpty())
            continue;
        isExcused = world().workflows.size() > 1 &&
                    std::ranges::any_of(workflow->excuses(), [&rules](const QString &rule) {
                        return rules.contains(rule);
                    });
        if (!isExcused)
            violated("unfinished: " + workflow->unfinished() + health);
    }
    if (!isExcused)
        violated("it does not settle: " + whatRemains() + health);
    ++g_totals->excused;
}

/// Starts the cluster, and returns its files.
Files prepareCluster(const QString &directory, const QStringList &workflows)
{
    after(0, outside(), [&] { new World(directory, workflows); });
    advance(5'000);
    runTasks(&Workflow::prepare, 0);
    advance(5'000);
    trace("prepared " + workflows.join(u", "));
    return readTree(directory);
}

void runOnce(const Files &files, int maxDelayMs)
{
    const qint64 startMs = nowMs();
    ++g_totals->runs;
    writeTree(world().directory, files);
    runTasks(&Workflow::run, maxDelayMs);

    settle();
    g_totals->simulatedMs += nowMs() - startMs;
}

/// The fault of a sweep's case, if it belongs to this effect. False: the response is lost.
bool strikeInCase(int number, int effect, int actor)
{
    bool isUnsynced = false;
    for (int node = 0; node < kNodes; ++node) {
        isUnsynced |= hasUnsyncedFiles(node);
        if (number == kPowerCutCases + effect && hasUnsyncedFiles(node))
            world().inject(Fault::PowerCut, node, 1'000);
    }
    if (number == 0)
        g_totals->isUnsynced.set(effect, isUnsynced);
    if (effect != (number + 2) / 3)
        return true;
    if (number % 3 == 1)
        world().inject(Fault::Crash, actor, 1'000);
    else if (number % 3 == 2)
        world().inject(Fault::PowerCut, world().leader() < 0 ? actor : world().leader(), 25'000);
    return number % 3 != 0;
}

/// Each write and effect has three cases: its agent restarts at once; the leader is gone for longer
/// than its lease; the response is lost. If a node has unsynced files, a fourth cuts its power.
void sweep(const QString &directory, const QString &name, int onlyCase, int sample)
{
    const Files files = prepareCluster(directory, {name});
    if (workflowTypes().value(name).isScenario) {
        ++g_totals->runs;
        return runTasks(&Workflow::run, 0);
    }
    const auto runCase = [&](int number) {
        inChild(QStringLiteral("--sweep --workflows %1 --case %2").arg(name).arg(number), [&] {
            g_totals->effects = 0;
            world().onEffect = [number](int actor) {
                return strikeInCase(number, ++g_totals->effects, actor);
            };
            runOnce(files, 0);
        });
    };
    runCase(std::max(onlyCase, 0));
    const int effects = g_totals->effects;
    const int cases = onlyCase >= 0 ? 0 : sample > 0 ? sample : 3 * effects;
    for (int effect = 1; onlyCase < 0 && sample == 0 && effect <= effects; ++effect) {
        if (g_totals->isUnsynced.test(effect))
            runCase(kPowerCutCases + effect);
    }
    for (int i = 1; i <= cases; ++i)
        runCase(sample > 0 ? 3 * effects * i / (sample + 1) : i);
    printf("%s: %d writes and effects\n", qPrintable(name), effects);
}

QStringList chooseWorkflows()
{
    QStringList names = workflowTypes().keys();
    names.removeIf([](const QString &name) { return workflowTypes()[name].group == kOnlyByName; });
    names.removeIf([](const QString &name) { return workflowTypes().value(name).isScenario; });
    QMap<QString, QString> byGroup;
    for (const int count = between(2, 4); byGroup.size() < count;) {
        const QString &name = names[between(0, int(names.size()) - 1)];
        byGroup.insert(workflowTypes().value(name).group, name);
    }
    return byGroup.values();
}

void injectAny(int node)
{
    const int victim = oneIn(3) && world().leader() >= 0 ? world().leader() : node;
    world().inject(
        Fault(between(0, int(Fault::Snapshot))), victim, between(200, oneIn(2) ? 4'000 : 30'000));
}

/// Faults strike at random times, and just after writes and effects.
void runSeed(const Files &files, int seed)
{
    constexpr int faultyMs = 20'000;
    reseed(seed);
    g_seed = seed;
    clearCommands();
    if (!g_hasFaults)
        return runOnce(files, 0);
    const qint64 endMs = world().calmAtMs = nowMs() + faultyMs;
    for (int count = between(0, 4); count > 0; --count)
        after(between(0, faultyMs), outside(), [] { injectAny(between(0, kNodes - 1)); });
    world().onEffect = [left = between(1, 4), endMs](int actor) mutable {
        if (nowMs() < endMs + faultyMs && oneIn(30) && left-- > 0)
            injectAny(actor);
        return true;
    };
    runOnce(files, 6'000);
}

/// Prints a shorter sequence of the seed's commands that fails alike, without faults if possible.
void shrink(const Files &files, int seed, const QString &arguments)
{
    const Totals totals = *g_totals;
    const QStringList logged = loggedCommands();
    const QString violation = loggedViolation();
    for (const bool hasFaults : {false, true}) {
        const QStringList commands = shrinkCommands(logged, [&](const QStringList &fewer) {
            const int status = runInChild([&] {
                close(STDOUT_FILENO);
                g_givenCommands = fewer;
                g_hasFaults = hasFaults;
                runSeed(files, seed);
            });
            return status != 0 && loggedViolation() == violation;
        });
        if (commands.isEmpty())
            continue;
        printf(
            "SHRUNK: ./qd simulate operations %s --commands %s%s --trace\n", qPrintable(arguments),
            qPrintable(commands.join(u',')), hasFaults ? "" : " --no-faults");
        break;
    }
    *g_totals = totals;
}

void runSeeds(const QString &directory, const QStringList &chosen, int first, int count)
{
    const QString base =
        "--first %1 --seeds 1" + (chosen.isEmpty() ? "" : " --workflows " + chosen.join(u','));
    const QString arguments =
        base + (g_givenCommands ? " --commands " + g_givenCommands->join(u',') : QString()) +
        (g_hasFaults ? "" : " --no-faults");
    for (int begin = first, end = 0; begin < first + count; begin = end) {
        end = std::min(first + count, (begin / kSeedsPerCluster + 1) * kSeedsPerCluster);
        inChild(arguments.arg(begin), [&] {
            reseed(~quint64(begin / kSeedsPerCluster));
            const Files files =
                prepareCluster(directory, chosen.isEmpty() ? chooseWorkflows() : chosen);
            for (int seed = begin; seed < end; ++seed) {
                if (!inChild(arguments.arg(seed), [&] { runSeed(files, seed); }) &&
                    !g_givenCommands)
                    shrink(files, seed, base.arg(seed));
            }
        });
    }
}

void addOptions(QCommandLineParser &options)
{
    options.addHelpOption();
    options.addOptions(
        {{"workflows", "Only these, with commas: " + workflowTypes().keys().join(u", "), "NAMES"},
         {"sweep", "Run each workflow alone, with a fault after each of its writes and effects."},
         {"sample", "Only this many cases of each sweep.", "N", "0"},
         {"case", "Only this case; 0 has no fault.", "N", "-1"},
         {"seeds", "Run several workflows together under random faults, this many times.", "N",
          "0"},
         {"first", "The first seed.", "SEED", "0"},
         {"failures", "Stop after this many.", "N", "1"},
         {"commands", "For the workflow applications: these, in place of random ones.", "LIST"},
         {"no-faults", "Run the seeds without random faults."},
         {"all-pairs", "Fail unless every ordered pair of commands was carried out."},
         {"trace", "Print every command, fault, write, effect and log line."}});
}

} // namespace
} // namespace qd::opsim

int main(int argc, char **argv)
{
    using namespace qd::opsim;
    installEventLoop();
    qputenv("LC_ALL", "C.UTF-8");
    const QCoreApplication application(argc, argv);
    QCommandLineParser options;
    addOptions(options);
    options.process(application);
    const auto number = [&options](const char *name) {
        bool isNumber = false;
        const int value = options.value(name).toInt(&isNumber);
        if (!isNumber)
            options.showHelp(2);
        return value;
    };
    const QStringList chosen = options.value("workflows").split(u',', Qt::SkipEmptyParts);
    if ((!options.isSet("sweep") && number("seeds") <= 0) ||
        !options.positionalArguments().isEmpty() ||
        !std::ranges::all_of(
            chosen, [](const QString &name) { return workflowTypes().contains(name); }))
        options.showHelp(2);
    g_isTracing = options.isSet("trace");
    g_hasFaults = !options.isSet("no-faults");
    if (options.isSet("commands"))
        g_givenCommands = options.value("commands").split(u',', Qt::SkipEmptyParts);
    g_maxFailures = std::max(number("failures"), 1);
    setvbuf(stdout, nullptr, _IOLBF, 0);
    qInstallMessageHandler([](QtMsgType type, const QMessageLogContext &, const QString &text) {
        if (type == QtFatalMsg)
            violated(text);
        trace("log: " + text);
    });
    g_totals = static_cast<Totals *>(
        mmap(nullptr, sizeof(Totals), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0));
    const QTemporaryDir directory("/dev/shm/qd-simulate-XXXXXX");
    if (g_totals == MAP_FAILED || !directory.isValid())
        violated("cannot use shared memory");
    openCommandLog();
    const QString root = directory.filePath("world");

    for (const QString &name : workflowTypes().keys()) {
        if (options.isSet("sweep") &&
            (chosen.isEmpty() ? workflowTypes()[name].group != kOnlyByName : chosen.contains(name)))
            inChild("--sweep --case 0 --workflows " + name, [&] {
                sweep(root, name, number("case"), number("sample"));
            });
    }
    runSeeds(root, chosen, number("first"), number("seeds"));
    printf(
        "%d runs, %d failed, %d ended with a wish that health reports; %lld simulated seconds\n",
        g_totals->runs, g_totals->failures, g_totals->excused, g_totals->simulatedMs / 1000);
    const bool isCovered = reportPairs() || !options.isSet("all-pairs");
    return g_totals->failures == 0 && isCovered ? 0 : 1;
}
