// SPDX-License-Identifier: GPL-3.0-or-later
// Takes a backup, and posts the result as {"text": ...} to the URL in the key "url" of a Secret.
//
//   qdctl automation create backup nightly-backup.js --schedule 03:00 \
//       --secret backup-hook --allow-net hooks.example.org

const PATIENCE_MS = 120_000;

// After a crash, an election takes a moment, and the last backup holds the lock for up to 45 s.
async function backUp() {
    for (const deadline = Date.now() + PATIENCE_MS; ;) {
        try {
            return await cluster.promises.createBackup();
        } catch (error) {
            const isTransient = /in progress/.test(error.message)
                || /unreachable|no_leader|deadline|unknown_outcome/.test(error.code);
            if (!isTransient || Date.now() > deadline)
                throw error;
        }
        await new Promise(resolve => setTimeout(resolve, 3000));
    }
}

async function post(text) {
    print(text);
    const response = await fetch(env.get("SECRET_URL"), {
        method: "POST",
        headers: { "Content-Type": "application/json" },
        body: JSON.stringify({ text })
    });
    if (!response.ok)
        throw new Error(`The webhook returned the status ${response.status}`);
}

const backup = await backUp().catch(async error => {
    await post(`The backup failed: ${error.message}`);
    throw error;
});
await post(`Backup ${backup.id} is ${backup.state}`);
