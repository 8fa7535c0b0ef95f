// SPDX-License-Identifier: GPL-3.0-or-later
// The sockets at which programs log: nobody who writes there holds the engine up, and nothing that
// is another's is taken.
#include "agent/units/journal/log_sockets.h"
#include "tests/support/proof.h"

#include <QCoreApplication>
#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QTemporaryDir>
#include <QTemporaryFile>
#include <QTest>
#include <QTestEventLoop>
#include <array>
#include <cstring>
#include <ctime>
#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <thread>
#include <unistd.h>

using namespace qd;

namespace {

/// A descriptor that is closed in the end.
class File {
public:
    explicit File(int number)
        : m_number(number)
    {
    }
    File(File &&other) noexcept
        : m_number(std::exchange(other.m_number, -1))
    {
    }
    File(const File &) = delete;
    File &operator=(const File &) = delete;
    File &operator=(File &&other) noexcept
    {
        std::swap(m_number, other.m_number);
        return *this;
    }
    ~File()
    {
        if (m_number >= 0)
            ::close(m_number);
    }
    int number() const { return m_number; }

private:
    int m_number;
};

sockaddr_un addressOf(const QString &path)
{
    sockaddr_un out{};
    out.sun_family = AF_UNIX;
    const QByteArray name = QFile::encodeName(path);
    memcpy(out.sun_path, name.constData(), size_t(name.size()));
    return out;
}

File connected(const QString &path, int type)
{
    const sockaddr_un address = addressOf(path);
    File out(socket(AF_UNIX, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (connect(out.number(), reinterpret_cast<const sockaddr *>(&address), sizeof address) != 0)
        return File(-1);
    return out;
}

/// A socket of somebody else.
File bound(const QString &path, int type)
{
    const sockaddr_un address = addressOf(path);
    File out(socket(AF_UNIX, type | SOCK_CLOEXEC, 0));
    if (bind(out.number(), reinterpret_cast<const sockaddr *>(&address), sizeof address) != 0 ||
        (type == SOCK_STREAM && listen(out.number(), 1) != 0))
        return File(-1);
    return out;
}

/// An empty datagram with a file.
bool sendFile(const File &to, int file)
{
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
    msghdr message{};
    message.msg_control = control.data();
    message.msg_controllen = control.size();
    cmsghdr *header = CMSG_FIRSTHDR(&message);
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    header->cmsg_len = CMSG_LEN(sizeof(int));
    memcpy(CMSG_DATA(header), &file, sizeof file);
    return sendmsg(to.number(), &message, 0) == 0;
}

bool say(const File &to, const QByteArray &bytes)
{
    return write(to.number(), bytes.constData(), size_t(bytes.size())) == bytes.size();
}

File inMemory(const QByteArray &bytes, unsigned seals)
{
    File out(memfd_create("entry", MFD_CLOEXEC | MFD_ALLOW_SEALING));
    if (!say(out, bytes) || fcntl(out.number(), F_ADD_SEALS, seals) != 0)
        return File(-1);
    return out;
}

/// Sockets in a folder of their own, and what has come.
struct World {
    QTemporaryDir folder;
    QStringList messages;
    std::unique_ptr<LogSockets> sockets;

    World() { chmod(QFile::encodeName(folder.path()).constData(), 0755); }
    QString at(const char *name) const { return folder.filePath(QString::fromLatin1(name)); }
    Result<void> open(const QString &devLog = {})
    {
        sockets = std::make_unique<LogSockets>(
            [](const ucred &) { return QList<JournalEntry::Field>(); },
            [this](const JournalEntry &entry) {
                for (const JournalEntry::Field &field : entry.fields) {
                    if (field.name == "MESSAGE")
                        messages.append(QString::fromUtf8(field.value));
                }
            });
        return sockets->open(folder.path(), devLog);
    }
    /// What comes of it, at once.
    QStringList drained()
    {
        sockets->drain();
        return std::exchange(messages, {});
    }
};

constexpr unsigned kAllSeals = F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE | F_SEAL_SEAL;

} // namespace

class TestLogSockets : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void onlyASealedFileIsRead()
    {
        World world;
        QVERIFY(world.open());
        const File to = connected(world.at("socket"), SOCK_DGRAM);
        // Where temporary files lie, some file systems know seals; beside the program none does.
        for (const QString &folder : {QDir::tempPath(), QCoreApplication::applicationDirPath()}) {
            QTemporaryFile ordinary(folder + QStringLiteral("/qd-entry-XXXXXX"));
            QVERIFY(ordinary.open());
            QCOMPARE(ordinary.write("MESSAGE=ordinary\n"), 17);
            QVERIFY(ordinary.flush());
            QVERIFY(sendFile(to, ordinary.handle()));
        }
        QVERIFY(sendFile(to, inMemory("MESSAGE=half\n", F_SEAL_SHRINK | F_SEAL_GROW).number()));
        QVERIFY(sendFile(to, inMemory("MESSAGE=sealed\n", kAllSeals).number()));
        QVERIFY(say(to, "MESSAGE=after\n"));
        QCOMPARE(world.drained(), (QStringList{"sealed", "after"}));
    }
    void aHugeFileIsNotRead()
    {
        World world;
        QVERIFY(world.open());
        const File to = connected(world.at("socket"), SOCK_DGRAM);
        const QByteArray large = "MESSAGE=" + QByteArray(5 * 1024 * 1024, 'x') + '\n';
        QVERIFY(sendFile(to, inMemory(large, kAllSeals).number()));
        QVERIFY(say(to, "MESSAGE=after\n"));
        QCOMPARE(world.drained(), QStringList{"after"});
    }
    void aTurnHasAnEnd()
    {
        World world;
        QVERIFY(world.open());
        const File to = connected(world.at("socket"), SOCK_DGRAM);
        const QByteArray many = QByteArray("MESSAGE=m\n\n").repeated(800);
        for (int i = 0; i < 4; ++i)
            QVERIFY(say(to, many));
        // A thousand and what the last datagram has beyond; the rest has its turn later.
        QCOMPARE(world.drained().size(), 1600);
        QCOMPARE(world.drained().size(), 1600);
        QCOMPARE(world.drained().size(), 0);
    }
    void whoHasASocketKeepsIt()
    {
        for (const int type : {SOCK_DGRAM, SOCK_STREAM}) {
            for (const char *name : {"socket", "dev-log", "stdout"}) {
                World world;
                const File other = bound(world.at(name), type);
                QVERIFY(other.number() >= 0);
                const auto opened = world.open();
                QVERIFY(!opened);
                QCOMPARE(opened.error().code, code::conflict);
                world.sockets.reset();
                QVERIFY(connected(world.at(name), type).number() >= 0);
            }
            World world;
            const File syslogd = bound(world.at("syslogd"), type);
            QVERIFY(world.open(world.at("syslogd")));
            QVERIFY(connected(world.at("syslogd"), type).number() >= 0);
            QVERIFY(!QFileInfo(world.at("syslogd")).isSymLink());
        }
    }
    void aSocketOfTheDeadIsReplaced()
    {
        World world;
        {
            const File left = bound(world.at("socket"), SOCK_DGRAM);
            const File other = bound(world.at("log"), SOCK_STREAM);
            QVERIFY(left.number() >= 0 && other.number() >= 0);
        }
        QVERIFY(world.open(world.at("log")));
        QVERIFY(say(connected(world.at("log"), SOCK_DGRAM), "<6>a: by the link"));
        QVERIFY(say(connected(world.at("socket"), SOCK_DGRAM), "MESSAGE=own\n"));
        QCOMPARE(world.drained(), (QStringList{"own", "by the link"}));
    }
    void withoutTheLinkTheOthersWork()
    {
        World world;
        QVERIFY(world.open(world.at("no-such-folder/log")));
        QVERIFY(say(connected(world.at("dev-log"), SOCK_DGRAM), "<6>a: words"));
        QCOMPARE(world.drained(), QStringList{"words"});
    }
    void onlyWhatIsOursIsRemoved()
    {
        World world;
        QVERIFY(world.open());
        QVERIFY(QFile::remove(world.at("socket")));
        const File other = bound(world.at("socket"), SOCK_DGRAM);
        world.sockets.reset();
        QVERIFY(connected(world.at("socket"), SOCK_DGRAM).number() >= 0);
        QVERIFY(!QFileInfo::exists(world.at("dev-log")));
        QVERIFY(!QFileInfo::exists(world.at("stdout")));
    }
    void noUserHasAllTheStreams()
    {
        if (geteuid() != 0)
            QSKIP("only root may be another user");
        constexpr int kAsked = 300;
        constexpr int kMost = 256;
        World world;
        QVERIFY(world.open());
        std::vector<File> files;
        // One thread is another user; the rest of the program stays what it is.
        std::thread([&] {
            if (syscall(SYS_setresuid, 1, 1, 1) != 0)
                return;
            for (int i = 0; i < kAsked; ++i)
                files.push_back(connected(world.at("stdout"), SOCK_STREAM));
        }).join();
        const auto refused = [&] {
            return std::count_if(files.begin(), files.end(), [](const File &file) {
                pollfd one{file.number(), 0, 0};
                return poll(&one, 1, 0) == 1 && (one.revents & POLLHUP) != 0;
            });
        };
        QCOMPARE(files.size(), size_t(kAsked));
        QTRY_COMPARE(refused(), kAsked - kMost);
        const File root = connected(world.at("stdout"), SOCK_STREAM);
        QVERIFY(say(root, "root\n\n6\n0\n0\n0\n0\nstill heard\n"));
        QTRY_COMPARE(world.messages, QStringList{"still heard"});
        // Who ends a stream may have another.
        files.erase(files.begin());
        QVERIFY(say(root, "and again\n"));
        QTRY_COMPARE(world.messages, (QStringList{"still heard", "and again"}));
        std::thread([&] {
            if (syscall(SYS_setresuid, 1, 1, 1) == 0)
                files.push_back(connected(world.at("stdout"), SOCK_STREAM));
        }).join();
        QVERIFY(say(files.back(), "user\n\n6\n0\n0\n0\n0\nuser again\n"));
        QTRY_COMPARE(world.messages, (QStringList{"still heard", "and again", "user again"}));
    }
    void withoutDescriptorsItRests()
    {
        World world;
        QVERIFY(world.open());
        const File waits = connected(world.at("stdout"), SOCK_STREAM);
        QVERIFY(say(waits, "name\n\n6\n0\n0\n0\n0\nat last\n"));
        rlimit before{};
        QCOMPARE(getrlimit(RLIMIT_NOFILE, &before), 0);
        const rlimit few{64, before.rlim_max};
        QCOMPARE(setrlimit(RLIMIT_NOFILE, &few), 0);
        std::vector<File> all;
        do
            all.emplace_back(open("/dev/null", O_RDONLY | O_CLOEXEC));
        while (all.back().number() >= 0);
        const std::clock_t begin = std::clock();
        QTestEventLoop::instance().enterLoopMSecs(300); // qWaitFor() rests by itself
        const std::clock_t spent = std::clock() - begin;
        all.clear();
        QCOMPARE(setrlimit(RLIMIT_NOFILE, &before), 0);
        QCOMPARE(world.messages, QStringList());
        QVERIFY2(spent < CLOCKS_PER_SEC / 10, "it has called accept again and again");
        QTRY_COMPARE(world.messages, QStringList{"at last"});
    }
};

QD_TEST_MAIN(TestLogSockets)
#include "tst_log_sockets.moc"
