using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Alerting.Pushes;
using ClusterMonitor.Seed.Configuration.Import;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class KumaImportTests : CheckImportTestBase
{
    private const string Schema = """
        PRAGMA page_size = 512; PRAGMA journal_mode = WAL; PRAGMA wal_autocheckpoint = 0; PRAGMA synchronous = OFF;
        CREATE TABLE "monitor" (
          `id` INTEGER PRIMARY KEY, [name] VARCHAR(150), -- a comment, with a comma
          type TEXT DEFAULT 'http', url TEXT, active BOOLEAN DEFAULT 1, parent INTEGER, interval INTEGER DEFAULT 60, timeout DOUBLE,
          description TEXT, accepted_statuscodes_json TEXT DEFAULT '["200-299"]', CHECK (id IN (id, 0)));
        CREATE TABLE notification (id INTEGER PRIMARY KEY, name, config);
        CREATE TABLE monitor_notification (id INTEGER PRIMARY KEY, monitor_id, notification_id);
        CREATE TABLE tag (id INTEGER PRIMARY KEY, name);
        CREATE TABLE monitor_tag (id INTEGER PRIMARY KEY, monitor_id, tag_id, value);
        CREATE TABLE maintenance (
          id INTEGER PRIMARY KEY, title, strategy, start_date, end_date, start_time, end_time, weekdays, days_of_month, cron, duration);
        CREATE TABLE monitor_maintenance (id INTEGER PRIMARY KEY, monitor_id, maintenance_id);
        CREATE TABLE status_page (id INTEGER PRIMARY KEY, slug, title);
        CREATE TABLE "group" (id INTEGER PRIMARY KEY, name, public, status_page_id);
        CREATE TABLE monitor_group (id INTEGER PRIMARY KEY, monitor_id, group_id);
        CREATE TABLE setting (id INTEGER PRIMARY KEY, key, value);
        INSERT INTO setting VALUES (1, 'jwtSecret', 'signing-key'), (2, 'serverTimezone', '"Europe/Berlin"');
        INSERT INTO monitor (id, name, type, url, parent, timeout) VALUES
          (1, 'Shop', 'group', NULL, NULL, 0), (2, 'Front page', 'http', 'https://shop.example/', 1, 2.5), (3, 'Game', 'steam', '', 1, 0);
        ALTER TABLE monitor ADD maxretries INTEGER NOT NULL DEFAULT '3';
        INSERT INTO notification VALUES (1, 'Ops', '{"type": "slack", "slackwebhookURL": "https://chat.example/a", "slackchannel": "b"}');
        INSERT INTO monitor_notification VALUES (1, 1, 1);
        INSERT INTO tag VALUES (1, 'env');
        INSERT INTO monitor_tag VALUES (1, 2, 1, 'prod');
        INSERT INTO status_page VALUES (1, 'shop', 'Shop status');
        INSERT INTO "group" VALUES (1, 'Web', 1, 1);
        INSERT INTO monitor_group VALUES (1, 2, 1), (2, 3, 1);
        PRAGMA wal_checkpoint(TRUNCATE);
        """;

    private const string ManyMonitors = """
        WITH RECURSIVE n(i) AS (SELECT 10 UNION ALL SELECT i + 1 FROM n WHERE i < 39)
        INSERT INTO monitor (id, name, url, interval, description)
        SELECT i * 1000, 'Größe', 'http://a.example/', i * 100, printf('%.*c', i * 40, 'x') FROM n;
        """;

    /// <summary>Makes the upload longer than two parts.</summary>
    private const string Heartbeats = "CREATE TABLE heartbeat (data); INSERT INTO heartbeat VALUES (zeroblob(1200000))";

    private string KumaFile => Path.Combine(Folder.Path, "kuma.db");

    [Fact]
    public void Database_is_imported_across_kinds_and_a_second_import_changes_nothing()
    {
        using var database = CreateDatabase();
        var preview = ImportDatabase(isDryRun: true);
        Assert.Empty(Service.List("checks").Items);

        var report = ImportDatabase();

        Assert.Equal(preview, report);
        Assert.Equal(
            ["receivers/kuma-ops", "routes/kuma-ops", "checks/front-page", "checks/game", "status-pages/shop"],
            report.Entries.Select(entry => $"{entry.Kind}/{entry.Name}"));
        Assert.Equal(["created", "created", "created", "", "created"], report.Entries.Select(entry => entry.Change));
        AssertStored("checks", "front-page", """
            title = Front page, group = Shop, status = ["200-299"], every = 1m, timeout = 2500ms, retries = 3
            labels { env = prod, notify-kuma-ops = yes, imported-from = uptime-kuma }
            """);
        AssertStored("routes", "kuma-ops", "match.labels.notify-kuma-ops = yes, receivers = [kuma-ops], continue = true");
        AssertStored("status-pages", "shop", """groups.Web { "Front page".check = front-page }""");
        Assert.Equal(["not imported: slackchannel; send a test notification to review the result"], report.Entries[0].Notes);
        Assert.Equal(["does not show \"Game\", which was not imported; add a replacement to the page"], report.Entries[4].Notes);
        var digest = Store.Current.Digest;
        Assert.All(ImportDatabase().Entries, entry => Assert.True(entry.Change is "unchanged" or "" && entry.Notes.Count <= 1));
        Assert.Equal(digest, Store.Current.Digest);
    }

    [Fact]
    public void Import_keeps_existing_checks_locations_and_default_routing()
    {
        using var database = CreateDatabase("INSERT INTO monitor (id, name, url) VALUES (4, 'mine', 'https://other.example/')");
        Put("checks", "mine", "tcp = \"db:1\"");
        Put("checks", "front-page", "tcp = \"db:2\", from = [web-1], labels.imported-from = uptime-kuma");
        Put("receivers", "chat", "type = slack, url = \"https://chat.example/\"");

        Replaces = true;
        var entries = ImportDatabase(caller: Operator).Entries.ToDictionary(entry => $"{entry.Kind}/{entry.Name}");

        AssertStored("checks", "mine", "tcp = \"db:1\"");
        AssertStored("checks", "front-page", "http = \"https://shop.example/\", from = [web-1]");
        AssertStored("routes", "all-alerts", "receivers = [chat]");
        AssertStored("receivers", "kuma-ops", "restricted = true");
        Assert.Matches("^changes tcp, http.*; to keep both entries", Assert.Single(entries["checks/front-page"].Notes));
        Assert.Contains("was not imported has this name", entries["checks/mine"].Reason, StringComparison.Ordinal);
        Assert.Contains("ask an admin", entries["status-pages/shop"].Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Nothing_is_stored_if_a_later_kind_exceeds_its_capacity()
    {
        using var database = CreateDatabase("""
            WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000)
            INSERT INTO monitor (name, url) SELECT i, 'http://a.example/' FROM n;
            """, $"ALTER TABLE monitor ADD body DEFAULT '{new string('x', 1980)}'");

        var error = Assert.Throws<ConfigError>(() => ImportDatabase());

        Assert.Contains("would exceed", error.Message, StringComparison.Ordinal);
        Assert.Empty(Store.Refresh().EntriesAndTombstones);
    }

    [Fact]
    public void Maintenance_is_announced_only_on_its_own_status_pages()
    {
        using var database = CreateDatabase("""
            INSERT INTO status_page VALUES (2, 'other', 'Other status');
            INSERT INTO "group" VALUES (2, 'Web', 1, 2);
            INSERT INTO monitor_group VALUES (3, 2, 2);
            INSERT INTO maintenance VALUES (1, 'Work', 'cron', '', '', '', '', '', '', '5 3 * * 1-5', 600);
            INSERT INTO monitor_maintenance VALUES (1, 1, 1);
            CREATE TABLE maintenance_status_page (id INTEGER PRIMARY KEY, status_page_id, maintenance_id);
            INSERT INTO maintenance_status_page VALUES (1, 2, 1);
            """);

        ImportDatabase();

        AssertStored("maintenance", "kuma-work", "public = Work, pages = [other]");
    }

    [Theory]
    [InlineData("'single', '2100-01-02 22:00', '2100-01-03 01:00', '', '', '', '', '', 0", "days = [2100-01-02], for = 3h")]
    [InlineData("'recurring-weekday', '', '', '23:00', '01:30', '[0,3]', '', '', 0", "days = [sunday, wednesday], for = 150m")]
    [InlineData("""'recurring-day-of-month', '', '', '02:00', '03:00', '', '[1,"lastDay1"]', '', 0""", "days = [1, last day]")]
    [InlineData("'cron', '', '', '', '', '', '', '5 3 * * 1-5', 600", "days = [monday to friday], from = \"03:05\", for = 10m")]
    [InlineData("'cron', '', '', '', '', '', '', '*/5 * * * *', 60", null)]
    [InlineData("'single', '2020-01-02 22:00', '2020-01-03 01:00', '', '', '', '', '', 0", null)]
    [InlineData("'manual', '', '', '', '', '', '', '', 0", null)]
    public void Maintenance_of_a_group_applies_to_its_imported_checks(string values, string? expected)
    {
        using var database = CreateDatabase(
            $"INSERT INTO maintenance VALUES (1, 'Work', {values}); INSERT INTO monitor_maintenance VALUES (1, 1, 1)");

        Assert.Equal(expected is null, ImportDatabase().Entries.Single(entry => entry.Kind == "maintenance").Reason.Length > 0);

        if (expected is not null)
        {
            AssertStored("maintenance", "kuma-work", $"{expected}, zone = Europe/Berlin, nodes.name = [front-page]");
        }
    }

    [Theory]
    [InlineData("type = keyword, keyword = Fatal, invertKeyword = true, upsideDown = true", "not-text = Fatal, invert = true")]
    [InlineData("""type = keyword, keyword = "\"up\":1" """, """regex = "\"up\"\\s*:\\s*1" """)]
    [InlineData("""type = json-query, jsonPath = "$.a[0].b", expectedValue = 1""", """json = [{ path = a.0.b, op = "=", value = 1 }]""")]
    [InlineData("""method = POST, body = "a=1", httpBodyEncoding = form""", "content-type = application/x-www-form-urlencoded")]
    [InlineData("""url = "http://al:p%40ss@a.example/", maxredirects = 0""", """user = al, password = "p@ss", follow-redirects = false""")]
    [InlineData("interval = 60, retryInterval = 20, maxretries = 4", "retries = 1, timeout = 48s")]
    [InlineData("type = push, pushToken = abcdefgh12, interval = 86400, retryInterval = 60, maxretries = 2", "grace = 121s, retries = 0")]
    [InlineData("""type = port, hostname = "::1", port = 22, active = false""", """tcp = "[::1]:22", enabled = false""")]
    [InlineData("type = port, hostname = a, port = 143, smtpSecurity = starttls, expiryNotification = 1", "min-days-valid = 21")]
    [InlineData("type = dns, hostname = a.example, conditions = [{ operator = equals, value = 10.0.0.1 }]", "values = [10.0.0.1]")]
    [InlineData("type = smtp, hostname = a, smtpSecurity = secure, port = 465", """smtp = "a:465", tls = implicit""")]
    [InlineData("""type = websocket-upgrade, url = "wss://a.example/" """, """websocket = "wss://a.example/" """)]
    [InlineData("""type = grpc-keyword, grpcUrl = "a:1", grpcServiceName = Health, grpcMethod = check, keyword = SERVING""", "tls = none")]
    [InlineData("type = push, pushToken = abcdefgh12, interval = 20, retryInterval = 600, maxretries = 1", "grace = 581s, retries = 1")]
    [InlineData("accepted_statuscodes = [200-299, 302]", "status = [200-299, 302-302]")]
    [InlineData("accepted_statuscodes = [302], maxredirects = 0", "status = [302]")]
    [InlineData("""url = "http://a.example/", ignoreTls = 1, expiryNotification = 1""", "tls-insecure = true, min-days-valid = 0")]
    [InlineData("""url = "http://a.example/", expiryNotification = 1""", "min-days-valid = 21")]
    [InlineData("method = GET", "headers.Accept = \"text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8\"")]
    [InlineData("type = keyword, keyword = ok", "text = ok, kuma-compatible = true")]
    [InlineData("headers.Accept = text/plain", "headers.Accept = text/plain")]
    [InlineData("headers.Content-Type = application/json", "headers.Content-Type = application/json")]
    [InlineData("type = ping, hostname = a, timeout = 48", "timeout = 10s")]
    [InlineData("type = ping, hostname = a, timeout = 30, ping_count = 1", "timeout = 30s")]
    [InlineData("""type = websocket-upgrade, url = "ws://a.example/", wsSubprotocol = mqtt""", "headers.Sec-WebSocket-Protocol = mqtt")]
    [InlineData("type = ntp, hostname = a, ntp_time_offset_threshold = 250", "max-offset = 250ms")]
    [InlineData("type = ping, hostname = a, name = \"${HOME} ../x\", id = 1", "title = \"${HOME} ../x\"", "home-..-x")]
    public void Monitor_keeps_its_conditions(string monitor, string expected, string name = "it")
    {
        Assert.Equal("", Assert.Single(ImportExport(monitor).Entries).Reason);

        AssertStored("checks", name, expected);
    }

    [Theory]
    [InlineData("Störung 🔥", """{"m": "St\u00f6rung \uD83D\uDD25"}""")]
    [InlineData("<b>I/O", """{"m": "\u003cb\u003eI\/O"}""")]
    [InlineData(":false", """{"ok": false}""")]
    public void Keyword_matches_the_spellings_of_json_encoders(string keyword, string body)
    {
        Replaces = true;
        ImportExport($"type = keyword, invertKeyword = true, keyword = \"{keyword}\"");

        var pattern = Assert.IsType<HoconScalar>(Store.Current.Find("checks", "it")!.ParseBody().FindAt(["not-regex"])).Text;
        ImportExport($"type = keyword, keyword = \"{keyword}\"");
        AssertStored("checks", "it", $"regex = {JsonSerializer.Serialize(pattern)}");
        var regex = new Regex(pattern, RegexOptions.NonBacktracking);
        Assert.Equal([true, true, false], new[] { keyword, body, """{"m": "ok"}""" }.Select(text => regex.IsMatch(text)));
    }

    [Theory]
    [InlineData("maxredirects = 1", "redirects")]
    [InlineData("interval = 20, retryInterval = 60, maxretries = 1", "retries = 3")]
    [InlineData("headers.X-Key = a, upsideDown = true", "redirect")]
    [InlineData("type = ping, hostname = a, packetSize = 1472", "1472")]
    [InlineData("type = json-query, jsonPath = a, expectedValue = 1", "invalid JSON")]
    [InlineData("domainExpiryNotification = true, type = ping, hostname = example.com", "domain expiry")]
    public void Weaker_condition_is_reported(string monitor, string expected) => Assert.Contains(
        Assert.Single(ImportExport(monitor).Entries).Notes,
        note => note.StartsWith("weaker condition", StringComparison.Ordinal) && note.Contains(expected, StringComparison.Ordinal));

    [Theory]
    [InlineData("domainExpiryNotification = true, type = push, pushToken = abcdefgh12")]
    [InlineData("domainExpiryNotification = true, type = ping, hostname = 10.0.0.1")]
    [InlineData("domainExpiryNotification = true, type = ping, hostname = nas.lan")]
    [InlineData("ignoreTls = true, headers.X-Key = a, maxredirects = 0")]
    public void Equivalent_monitor_has_no_notes(string monitor)
    {
        var entry = Assert.Single(ImportExport(monitor).Entries);

        Assert.Equal("created", entry.Change);
        Assert.Empty(entry.Notes);
    }

    [Theory]
    [InlineData("type = keyword, keyword = läuft", "keyword = ok", "charset")]
    [InlineData("type = json-query, jsonPath = a, expectedValue = \"1.0\"", "expectedValue = 10", "by value")]
    [InlineData("type = json-query, jsonPath = a, expectedValue = \"[]\"", "expectedValue = ok", "by value")]
    [InlineData("type = json-query, jsonPath = \"a[0]\", expectedValue = 1", "jsonPath = a", "index 0")]
    public void Difference_is_reported_only_if_it_applies(string monitor, string change, string expected)
    {
        Assert.Contains(ImportExport(monitor).Entries[0].Notes, IsExpected);
        Assert.DoesNotContain(ImportExport($"{monitor}, {change}").Entries[0].Notes, IsExpected);

        bool IsExpected(string note) => note.Contains(expected, StringComparison.Ordinal);
    }

    [Fact]
    public void Member_of_a_paused_group_has_a_note()
    {
        using var database = CreateDatabase("UPDATE monitor SET active = 0 WHERE id = 1");

        Assert.StartsWith("is paused", Assert.Single(ImportDatabase().Entries[2].Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void WebSocket_monitor_without_a_client_certificate_keeps_verifying_the_server()
    {
        ImportExport("""type = websocket-upgrade, url = "wss://a.example/", ignoreTls = true""");

        Assert.Null(Store.Current.Find("checks", "it")!.ParseBody().FindAt(["tls-insecure"]));
    }

    [Theory]
    [InlineData("""type = json-query, jsonPath = "$count(a)" """, "is not a plain path")]
    [InlineData("type = json-query, jsonPath = a, jsonPathOperator = contains", "operator contains")]
    [InlineData("type = dns, hostname = a, conditions = [{ operator = contains }]", "DNS conditions")]
    [InlineData("authMethod = ntlm", "ntlm")]
    [InlineData("proxyId = 1", "proxy")]
    [InlineData("type = command", "type command is not supported")]
    [InlineData("authMethod = mtls, tlsCa = /etc/hostname", "not a file name")]
    [InlineData("headers = \"{\"", "headers must be an object")]
    [InlineData("interval = soon", "interval must be")]
    [InlineData("active = maybe", "must be true or false")]
    [InlineData("parent = 1", "nested")]
    public void Monitor_without_an_equivalent_is_skipped(string monitor, string expected)
    {
        Assert.Contains(expected, Assert.Single(ImportExport(monitor).Entries).Reason, StringComparison.Ordinal);
        Assert.Empty(Service.List("checks").Items);
    }

    [Theory]
    [InlineData("""type = smtp, smtpHost = a, smtpPort = 587, smtpFrom = "K <k@a.example>", smtpTo = "b@a.example" """, "tls = starttls")]
    [InlineData("""type = telegram, telegramBotToken = "1:a", telegramChatID = 5""", "type = telegram, chat = 5")]
    [InlineData("""type = webhook, webhookURL = "https://a.example/" """, "type = webhook")]
    [InlineData("""type = signal, signalURL = "https://a.example/", signalNumber = 1, signalRecipients = "2, 3" """, "type = webhook")]
    [InlineData("""type = HomeAssistant, homeAssistantUrl = "https://a.example", longLivedAccessToken = t""", "type = webhook")]
    [InlineData("type = pushbullet, pushbulletAccessToken = t", """type = apprise, urls = "pbul://t" """)]
    [InlineData("""type = slack, slackwebhookURL = "file:/etc/hostname" """, null)]
    [InlineData("""type = apprise, appriseURL = "env:HOME" """, null)]
    [InlineData("type = command, command = /bin/true", null)]
    public void Notification_becomes_a_receiver_that_cannot_access_the_seed_host(string config, string? expected)
    {
        var report = ImportExport("notificationIDList.1 = true", $"{{ id = 1, name = n, config {{ {config} }} }}");

        if (expected is null)
        {
            Assert.Equal(["skipped", "created"], report.Entries.Select(entry => Client.Dtos.ImportedEntryDto.From(entry).Change));
            Assert.Equal(["its receiver kuma-n was not imported; add a receiver and a route for this check"], report.Entries[1].Notes);
        }
        else
        {
            Assert.Equal("", report.Entries[0].Reason);
            AssertStored("receivers", "kuma-n", expected);
        }
    }

    [Fact]
    public void Only_the_committed_transactions_of_the_log_are_read()
    {
        using var database = CreateDatabase(ManyMonitors, "UPDATE monitor SET name = 'torn' WHERE id = 2");
        var (main, wal) = (ReadShared(KumaFile), ReadShared($"{KumaFile}-wal"));
        Assert.Contains("torn", ReadSettings(KumaFile).Text, StringComparison.Ordinal);
        wal[^1] ^= 1;
        var copy = Path.Combine(Folder.Path, "copy.db");
        File.WriteAllBytes(copy, main);
        File.WriteAllBytes($"{copy}-wal", wal);

        var text = ReadSettings(copy).Text;

        var rows = JsonNode.Parse(text)!["tables"]!["monitor"]!["rows"]!.AsArray();
        Assert.Equal((33, "Front page", 1560), (rows.Count, (string)rows[1]![1]!, ((string)rows[^1]![8]!).Length));
        Assert.DoesNotContain("signing-key", text, StringComparison.Ordinal);
        Assert.Equal(main, File.ReadAllBytes(copy));
        Assert.Equal(2, Directory.GetFiles(Folder.Path, "copy.db*").Length);
        Assert.Empty(GetTemporaryFiles());
    }

    [Fact]
    public void Missing_log_causes_a_warning()
    {
        using (CreateDatabase())
        {
            Assert.DoesNotContain(ImportDatabase().Warnings, IsAboutLog);
        }

        Assert.Contains(ImportDatabase().Warnings, IsAboutLog);

        static bool IsAboutLog(string warning) => warning.StartsWith("kuma.db-wal was not found", StringComparison.Ordinal);
    }

    [Fact]
    public void Database_that_is_written_during_the_upload_is_read_as_of_its_start()
    {
        using var database = CreateDatabase(Heartbeats, "PRAGMA wal_checkpoint(TRUNCATE)", "UPDATE monitor SET name = 'New' WHERE id = 2");
        var (service, upload) = (CreateService(), new KumaDatabaseUpload(KumaFile));
        service.Receive(upload.ReadPart());
        service.Receive(upload.ReadPart());

        Execute(database, "INSERT INTO heartbeat SELECT * FROM heartbeat; PRAGMA wal_checkpoint(TRUNCATE)");

        Assert.Contains("\"New\"", Finish(service, upload).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Log_that_is_overwritten_during_the_upload_is_an_error()
    {
        using var database = CreateDatabase(Heartbeats);
        var upload = new KumaDatabaseUpload(KumaFile);
        upload.ReadPart();

        Execute(database, "PRAGMA wal_checkpoint(RESTART); UPDATE monitor SET name = 'New'");

        Assert.Contains("changed during the upload", Assert.Throws<UserError>(upload.ReadPart).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void New_upload_replaces_the_previous_one()
    {
        CreateDatabase(Heartbeats).Dispose();
        var (service, first, second) = (CreateService(), new KumaDatabaseUpload(KumaFile), new KumaDatabaseUpload(KumaFile));
        service.Receive(first.ReadPart());
        service.Receive(second.ReadPart());

        Assert.Contains("replaced", Assert.Throws<UserError>(() => service.Receive(first.ReadPart())).Message, StringComparison.Ordinal);
        Assert.Contains("Front page", Finish(service, second).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unfinished_upload_is_not_backed_up_and_is_deleted_when_it_is_idle_and_after_a_restart()
    {
        CreateDatabase(Heartbeats).Dispose();
        var time = new RacingTimeProvider();
        var service = CreateService(time);
        service.Receive(new KumaDatabaseUpload(KumaFile).ReadPart());
        Assert.False(Seed.Host.Backup.BackupFileSet.ShouldInclude(Assert.Single(GetTemporaryFiles())));
        time.FireLastTimer();
        Assert.Empty(GetTemporaryFiles());

        service.Receive(new KumaDatabaseUpload(KumaFile).ReadPart());
        await CreateService().StartAsync(CancellationToken.None);
        Assert.Empty(GetTemporaryFiles());
    }

    [Theory]
    [InlineData(0, 0, "must not be empty")]
    [InlineData(KumaUploadService.MaxDatabaseBytes + 1, 0, "32 GiB")]
    [InlineData(100, KumaUploadService.MaxWalBytes + 1, "1 GiB")]
    [InlineData(100, -1, "1 GiB")]
    [InlineData(1L << 30, 0, "needs 1280 MiB of free space")]
    [InlineData(1, 0, "declared size")]
    public void Upload_with_an_unacceptable_size_is_refused_at_its_first_part(long databaseSize, long walSize, string expected)
    {
        var part = new KumaDatabasePart { DatabaseSize = databaseSize, WalSize = walSize, Data = ByteString.CopyFrom(1, 2) };

        Assert.Contains(expected, Assert.Throws<UserError>(() => CreateService().Receive(part)).Message, StringComparison.Ordinal);
        Assert.Empty(GetTemporaryFiles());
    }

    [Theory]
    [InlineData("CREATE VIEW incident AS WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT max(i) FROM n", "ordinary")]
    [InlineData("CREATE VIRTUAL TABLE Incident USING fts5(title)", "ordinary")]
    [InlineData("UPDATE monitor SET description = printf('%.*c', 1000000, 'x')", "exceed 2 MiB")]
    [InlineData("UPDATE monitor SET description = printf('%.*c', 3000000, 'x') WHERE id = 1", "too big")]
    public void Database_that_would_run_code_or_exceed_the_size_limit_is_rejected(string sql, string expected)
    {
        CreateDatabase(sql).Dispose();

        Assert.Contains(expected, Assert.Throws<UserError>(() => ImportDatabase()).Message, StringComparison.Ordinal);
        Assert.Empty(GetTemporaryFiles());
    }

    [Fact]
    public void Generated_columns_are_not_evaluated()
    {
        CreateDatabase("ALTER TABLE tag ADD generated AS (hex('text'))").Dispose();

        Assert.Equal("""[[1,"env"]]""", JsonNode.Parse(ReadSettings(KumaFile).Text)!["tables"]!["tag"]!["rows"]!.ToJsonString());
    }

    [Fact]
    public void Reading_ends_at_the_time_limit()
    {
        CreateDatabase().Dispose();

        var error = Assert.Throws<UserError>(() => Finish(CreateService(new RacingTimeProvider()), new KumaDatabaseUpload(KumaFile)));

        Assert.Contains("more than 20 s", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Reading_ends_at_the_memory_limit()
    {
        // Each view takes about 2 MiB when it is parsed.
        var values = string.Join(',', Enumerable.Repeat(1, 25_000));
        CreateDatabase($$"""
            PRAGMA writable_schema = ON;
            WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100)
            INSERT INTO sqlite_schema SELECT 'view', 'v' || i, 'v' || i, 0, 'CREATE VIEW v' || i || ' AS SELECT x IN ({{values}})' FROM n;
            """).Dispose();

        Assert.Contains("32 MiB of memory", Assert.Throws<UserError>(() => ImportDatabase()).Message, StringComparison.Ordinal);
    }

    [Slow]
    [Fact]
    public void Damaged_database_is_either_converted_or_rejected_with_an_error()
    {
        CreateDatabase(ManyMonitors).Dispose();
        var original = File.ReadAllBytes(KumaFile);
        var random = new Random(1);
        var rejected = 0;
        for (var i = 0; i < 200; i++)
        {
            var bytes = original[..(i % 10 == 0 ? random.Next(original.Length) : original.Length)];
            for (var count = 0; count < 20; count++)
            {
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            }

            File.WriteAllBytes(KumaFile, bytes);
            var error = Record.Exception(() => ImportDatabase(isDryRun: true));
            Assert.True(error is null or UserError, error?.ToString());
            rejected += error is null ? 0 : 1;
        }

        Assert.InRange(rejected, 20, 199);
    }

    [Theory]
    [InlineData("")]
    [InlineData("endpoints: []")]
    [InlineData("""{"panels": []}""")]
    [InlineData("""{"monitorList": [1, 2]}""")]
    [InlineData("""{"monitorList": [{"id": 1, "name": "\ud800"}]}""")]
    public void Foreign_file_is_rejected(string text)
    {
        File.WriteAllText(KumaFile, text);

        Assert.StartsWith(KumaFile, Assert.Throws<UserError>(() => ImportDatabase()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Database_that_lacks_pages_of_other_tables_is_rejected()
    {
        CreateDatabase("CREATE TABLE history (data); INSERT INTO history VALUES (zeroblob(9000))").Dispose();
        File.WriteAllBytes(KumaFile, File.ReadAllBytes(KumaFile)[..^512]);

        Assert.Contains("malformed", Assert.Throws<UserError>(() => ImportDatabase()).Message, StringComparison.Ordinal);
    }

    [Slow]
    [Theory]
    [InlineData("{},", 600_000, "too many monitors")]
    [InlineData("1,", 2_000_000, "exceed 2 MiB")]
    [InlineData("\n,", 1, "invalid JSON in line 2")]
    public void Oversized_or_malformed_export_is_rejected(string item, int count, string expected)
    {
        File.WriteAllText(KumaFile, $$"""{"monitorList": [{{string.Concat(Enumerable.Repeat(item, count))}} 1]}""");

        Assert.Contains(expected, Assert.Throws<UserError>(() => ImportDatabase()).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Büro Łódź Straße", "buro-lodz-strasse")]
    [InlineData("Cafe\u0301s", "cafes")]
    [InlineData("Сайт", "check-1")]
    public void Name_is_derived_from_a_title_that_is_not_ASCII(string title, string expected) =>
        Assert.Equal(expected, Assert.Single(ImportExport($"name = \"{title}\"").Entries).Name);

    [Theory]
    [InlineData("backup", 0)]
    [InlineData("report", 1)]
    public void Token_of_another_push_check_causes_a_warning(string name, int expected)
    {
        var registration = new PushRegistration("abcdefgh12", "abcdefgh12", PushRegistrationState.Active, 0);
        Store.Update("system", _ => [PushEntries.CreateChange(PushEntries.Registrations, "backup", registration)]);

        var result = Service.Put(new PutConfig { Kind = "checks", Name = name, Body = "push = on, every = 1d, token = abcdefgh12" }, Admin);

        Assert.Equal(expected, result.Warnings.Count(text => text.StartsWith("check backup has the same token", StringComparison.Ordinal)));
    }

    private static byte[] ReadShared(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    private static void Execute(SqliteConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        command.ExecuteNonQuery();
    }

    private static ImportFile Finish(KumaUploadService service, KumaDatabaseUpload upload)
    {
        while (true)
        {
            if (service.Receive(upload.ReadPart()).Settings is { } settings)
            {
                return settings;
            }
        }
    }

    private SqliteConnection CreateDatabase(params string[] statements)
    {
        var connection = new SqliteConnection($"Data Source={KumaFile};Pooling=false");
        connection.Open();
        foreach (var sql in statements.Prepend(Schema))
        {
            Execute(connection, sql);
        }

        return connection;
    }

    private KumaUploadService CreateService(TimeProvider? time = null)
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        return new KumaUploadService(Folder, time ?? TimeProvider.System, Assert.Fail) { GetAvailableBytes = _ => 1L << 30 };
    }

    private string[] GetTemporaryFiles() => Directory.GetFiles(Folder.SeedDirectory);

    private ImportFile ReadSettings(string path)
    {
        var (export, database) = KumaFileReader.Open(path);
        return export ?? Finish(CreateService(), database!);
    }

    private ImportReport ImportDatabase(bool isDryRun = false, Caller? caller = null) =>
        Import("uptime-kuma", ReadSettings(KumaFile), isDryRun, caller);

    private ImportReport ImportExport(string monitor, string notification = "")
    {
        var export = HoconReader.Read(
            $$"""
            notificationList = [{{notification}}]
            monitorList = [{ id = 1, name = it, type = http, url = "https://a.example/", accepted_statuscodes = ["200-299"], {{monitor}} }]
            """,
            "test");
        File.WriteAllText(KumaFile, ConfigJson.Serialize(export));
        return ImportDatabase();
    }

    /// <summary>Advances by a minute whenever it is read, and fires a timer only on request.</summary>
    private sealed class RacingTimeProvider : TimeProvider
    {
        private long _timestamp;

        public Action FireLastTimer { get; private set; } = () => Assert.Fail("No timer was created.");

        public override long GetTimestamp() => _timestamp += 60 * TimestampFrequency;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            FireLastTimer = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
