namespace ClusterMonitor.EndToEnd.Web;

public sealed class KumaImportBrowserTests : WebUiTestBase
{
    [FactRequires("chromium sqlite3")]
    public async Task A_database_is_uploaded_with_its_log_and_imported()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        await SignInAsync("operator");

        // The monitor is only in the log, and the heartbeats exceed the size of an import.
        await ShellText.RunAsync("sh", $"""
            cd '{Fleet.Folder}'
            sqlite3 live.db 'CREATE TABLE heartbeat (data); INSERT INTO heartbeat VALUES (zeroblob(5000000)); PRAGMA journal_mode = WAL' \
              'CREATE TABLE monitor (id INTEGER PRIMARY KEY, name, type, hostname, port, active, accepted_statuscodes_json)' \
              "INSERT INTO monitor VALUES (1, 'Orders', 'port', 'db.example', 5432, 0, '[]')" \
              '.system cp live.db kuma.db && cp live.db-wal kuma.db-wal && head -c 9000 live.db > cut.db'
            """);
        await NavigateAsync("checks");
        await ClickAsync("[popovertarget=import-menu]");
        await ClickAsync("#import-uptime-kuma");
        var input = await Page.WaitForSelectorAsync("dialog input[type=file]");

        await input.UploadFileAsync(Path.Combine(Fleet.Folder, "cut.db"));
        await WaitForTextAsync("dialog", "cut.db: cannot read the database");

        await input.UploadFileAsync(Path.Combine(Fleet.Folder, "kuma.db"), Path.Combine(Fleet.Folder, "kuma.db-wal"));
        await WaitForTextAsync(".import-report", "1 equivalent, 0 with differences");
        await ClickAsync("dialog .primary");
        await WaitForTextAsync("body", "Import complete: orders created.");
    }
}
