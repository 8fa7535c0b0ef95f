// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/bus/face.h"
#include "agent/units/driver/unit_folders.h"
#include "tests/fuzz/target.h"
#include "tests/unit/units/engine/world.h"

#include <QCoreApplication>
#include <QDBusServer>
#include <QDir>
#include <QElapsedTimer>
#include <QFile>
#include <QTemporaryDir>
#include <poll.h>
#include <systemd/sd-bus.h>
#include <unistd.h>

namespace qd::fuzz {
namespace {

using namespace units;

constexpr int kMostCalls = 8;
constexpr int kMostItems = 50;
constexpr int kAnswerMs = 5'000;

/// An input is text, so that a person can read what was kept: a call's path, interface, method and
/// signature in one line, then each plain value in a line of its own; an array begins with how many
/// items it has, a variant with its signature. An empty line ends the call.
class CallText {
public:
    explicit CallText(const QByteArray &text)
        : m_lines(text.split('\n'))
    {
    }
    bool atEnd() const { return m_next >= m_lines.size(); }
    QByteArray line() { return atEnd() ? QByteArray() : m_lines.at(m_next++); }
    void skipCall()
    {
        while (!atEnd() && !line().isEmpty()) {
        }
    }

    /// Appends values of the types of `signature`; false when the library refuses them.
    bool append(sd_bus_message *message, QByteArray signature, int depth = 0)
    {
        while (!signature.isEmpty()) {
            const qsizetype size = typeSize(signature);
            if (size == 0 || depth > 20 || !appendOne(message, signature.left(size), depth))
                return false;
            signature.remove(0, size);
        }
        return true;
    }

private:
    /// Of the first complete type; 0 when there is none.
    static qsizetype typeSize(const QByteArray &signature)
    {
        int open = 0;
        for (qsizetype i = 0; i < signature.size(); ++i) {
            const char c = signature.at(i);
            open += c == '(' || c == '{' ? 1 : c == ')' || c == '}' ? -1 : 0;
            if (open == 0 && c != 'a')
                return i + 1;
        }
        return 0;
    }
    bool appendOne(sd_bus_message *message, const QByteArray &type, int depth)
    {
        const char first = type.at(0);
        if (first == 'a') {
            const int count = std::clamp(line().toInt(), 0, kMostItems);
            bool good = sd_bus_message_open_container(message, 'a', type.constData() + 1) >= 0;
            for (int i = 0; i < count && good; ++i)
                good = append(message, type.mid(1), depth + 1);
            return good && sd_bus_message_close_container(message) >= 0;
        }
        if (first == '(' || first == '{') {
            const QByteArray inside = type.mid(1, type.size() - 2);
            return sd_bus_message_open_container(
                       message, first == '(' ? 'r' : 'e', inside.constData()) >= 0 &&
                   append(message, inside, depth + 1) &&
                   sd_bus_message_close_container(message) >= 0;
        }
        if (first == 'v') {
            const QByteArray inside = line();
            return sd_bus_message_open_container(message, 'v', inside.constData()) >= 0 &&
                   append(message, inside, depth + 1) &&
                   sd_bus_message_close_container(message) >= 0;
        }
        return appendPlain(message, first);
    }
    bool appendPlain(sd_bus_message *message, char type)
    {
        const QByteArray value = line();
        if (type == 's' || type == 'o' || type == 'g')
            return sd_bus_message_append_basic(message, type, value.constData()) >= 0;
        if (type == 'h') {
            const int file = STDERR_FILENO;
            return sd_bus_message_append_basic(message, type, &file) >= 0;
        }
        const quint64 number =
            value.startsWith('-') ? quint64(value.toLongLong()) : value.toULongLong();
        const double real = value.toDouble();
        const void *const bytes = type == 'd' ? static_cast<const void *>(&real) : &number;
        return sd_bus_message_append_basic(message, type, bytes) >= 0; // little endian: as wide
    }

    QByteArrayList m_lines;
    qsizetype m_next = 0;
};

/// The engine's face before an engine without processes, with unit files in a folder of its own.
struct Engine {
    Engine()
        : source({path("run"), path("etc")})
        , manager({&source, &driver, &journal, &clock, &random}, {{}, {}, 0, true})
        , face(manager, bus::UnitFiles(folders()), clock)
    {
        for (const char *folder : {"etc", "run", "control", "transient"})
            QDir().mkpath(path(folder));
        write(
            "a.service",
            "[Service]\nExecStart=/bin/a\n[Install]\nWantedBy=b.target\nAlias=c.service\n");
        write("t@.service", "[Service]\nExecStart=/bin/a %i\n[Install]\nDefaultInstance=x\n");
        write("b.target", "[Unit]\nAllowIsolate=yes\n");
        face.keepControl(path("control"), path("run"));
        face.keepTransient(path("run"));
    }
    QString path(const char *name) const { return dir.filePath(QLatin1String(name)); }
    bus::UnitFiles::Folders folders() const
    {
        return {{path("run"), path("etc")}, path("etc"), path("run"), {path("control")}};
    }
    void write(const char *name, const QByteArray &text) const
    {
        QFile file(dir.filePath(QStringLiteral("etc/") + QLatin1String(name)));
        if (file.open(QIODevice::WriteOnly))
            file.write(text);
    }
    void settle()
    {
        for (int i = 0; i < 10'000 && driver.hasPending(); ++i) {
            if (std::exchange(driver.woken, false))
                manager.run();
            else
                driver.deliver(manager);
        }
    }

    QTemporaryDir dir;
    test::FakeDriver driver;
    test::FakeClock clock;
    test::FakeJournal journal;
    SeededRandom random{7};
    UnitFolders source;
    Manager manager;
    bus::Face face;
};

/// One door for all inputs: QtDBus keeps what has listened until the process ends.
class Door {
public:
    /// Whoever comes next is answered by this engine.
    void leadTo(Engine *engine) { m_engine = engine; }
    QByteArray address() const { return m_server.address().toLatin1(); }
    static Door &only()
    {
        static auto &door = *new Door;
        return door;
    }

private:
    Door()
    {
        // What a call makes the engine do to files is done, and nobody else's may be reached.
        if (geteuid() == 0 &&
            (setresgid(65534, 65534, 65534) != 0 || setresuid(65534, 65534, 65534) != 0))
            qFatal("cannot become nobody");
        QObject::connect(
            &m_server, &QDBusServer::newConnection, &m_server, [this](const QDBusConnection &peer) {
                if (m_engine != nullptr)
                    m_engine->face.serve(peer);
            });
    }
    QDBusServer m_server{QStringLiteral("unix:abstract=qd-fuzz-%1").arg(getpid())};
    Engine *m_engine = nullptr;
};

struct Closer {
    void operator()(sd_bus *bus) const { sd_bus_close_unref(bus); }
    void operator()(sd_bus_message *message) const { sd_bus_message_unref(message); }
};

int takeAnswer(sd_bus_message *answer, void *way, sd_bus_error *)
{
    const sd_bus_error *const error = sd_bus_message_get_error(answer);
    auto *const out = static_cast<QByteArray *>(way);
    *out = error == nullptr ? QByteArray("done ") + sd_bus_message_get_signature(answer, 1)
                            : QByteArray(error->name) + QByteArray(error->message).left(24);
    return 0;
}

/// Sends one call; what it was answered, "refused" when it is none, nothing without an answer.
QByteArray ask(sd_bus *bus, CallText &text, Engine &engine)
{
    const QByteArrayList head = text.line().split(' ');
    sd_bus_message *made = nullptr;
    const int good = sd_bus_message_new_method_call(
        bus, &made, "org.freedesktop.systemd1", head.value(0).constData(),
        head.value(1).constData(), head.value(2).constData());
    const std::unique_ptr<sd_bus_message, Closer> message(made);
    QByteArray answer;
    if (good < 0 || !text.append(made, head.value(3)) ||
        sd_bus_call_async(bus, nullptr, made, takeAnswer, &answer, quint64(kAnswerMs) * 1000) < 0)
        return "refused";
    QElapsedTimer waited;
    waited.start();
    while (answer.isEmpty() && waited.elapsed() < kAnswerMs) {
        if (sd_bus_process(bus, nullptr) > 0)
            continue;
        QCoreApplication::processEvents();
        engine.settle();
        pollfd file{sd_bus_get_fd(bus), POLLIN, 0};
        poll(&file, 1, 1);
    }
    return answer;
}

Finding callEngine(const QByteArray &input)
{
    Door &door = Door::only();
    Engine engine;
    door.leadTo(&engine);
    sd_bus *made = nullptr;
    if (sd_bus_new(&made) < 0 || sd_bus_set_address(made, door.address().constData()) < 0 ||
        sd_bus_start(made) < 0)
        return {QStringLiteral("the engine cannot be reached"), {}};
    const std::unique_ptr<sd_bus, Closer> connection(made);
    CallText text(input);
    QByteArray way;
    for (int i = 0; i < kMostCalls && !text.atEnd(); ++i) {
        const QByteArray answer = ask(made, text, engine);
        if (answer.endsWith("Connection terminated"))
            return {{}, way + "cut off"}; // libdbus does so with names that sd-bus lets through
        if (answer.isEmpty() || answer.startsWith("org.freedesktop.DBus.Error.NoReply"))
            return {QStringLiteral("call %1 is not answered").arg(i + 1), {}};
        way += answer + ' ';
        text.skipCall();
    }
    return {{}, way.left(200)};
}

QByteArrayList calls()
{
    const QByteArray manager = "/org/freedesktop/systemd1 org.freedesktop.systemd1.Manager ";
    const QByteArray unit = "/org/freedesktop/systemd1/unit/a_2eservice org.freedesktop.";
    return {
        manager + "StartUnit ss\na.service\nreplace\n\n" + manager +
            "ListUnitsByPatterns asas\n1\nactive\n1\na*\n\n" + unit +
            "DBus.Properties GetAll s\n\n\n" + manager + "StopUnit ss\na.service\nfail\n",
        manager +
            "StartTransientUnit ssa(sv)a(sa(sv))\nx.service\nfail\n5\nDescription\ns\nhello\n"
            "ExecStart\na(sasb)\n1\n/bin/a\n2\n/bin/a\nb c\n0\nMemoryMax\nt\n1000000\n"
            "Environment\nas\n1\nA=b\nRemainAfterExit\nb\n1\n1\ny.timer\n1\nOnActiveSec\nt\n9\n",
        manager + "EnableUnitFiles asbb\n2\na.service\nt@.service\n0\n1\n\n" + manager +
            "Reload \n\n" + manager + "DisableUnitFiles asb\n1\na.service\n0\n\n" + manager +
            "RevertUnitFiles as\n1\na.service\n",
        manager + "LinkUnitFiles asbb\n1\n/etc/hostname.service\n1\n0\n\n" + manager +
            "MaskUnitFiles asbb\n1\nb.target\n1\n0\n\n" + manager +
            "GetUnitFileState s\nb.target\n",
        manager +
            "SetUnitProperties sba(sv)\na.service\n1\n3\nCPUQuotaPerSecUSec\nt\n200000\n"
            "DeviceAllow\na(ss)\n1\n/dev/null\nrw\nIOReadBandwidthMax\na(st)\n1\n/dev/vda\n5\n",
        manager + "KillUnit ssi\na.service\nall\n15\n\n" + manager + "GetUnitByPID u\n101\n\n" +
            manager + "SetEnvironment as\n1\nA=b\n\n" + manager + "CancelJob u\n1\n",
        unit + "systemd1.Unit Restart s\nreplace\n\n" + unit +
            "DBus.Properties Get ss\norg.freedesktop.systemd1.Service\nMainPID\n\n" + unit +
            "DBus.Properties Set ssv\norg.freedesktop.systemd1.Unit\nId\ns\nb\n\n" + unit +
            "DBus.Introspectable Introspect \n"};
}

} // namespace

Target busCallTarget()
{
    return {"bus-call", calls, callEngine};
}

} // namespace qd::fuzz
