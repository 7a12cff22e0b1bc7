using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Tui.Forms;

namespace ClusterMonitor.Tui.Tests.Forms;

public sealed class GuidedFormTests : EntryFormTestBase
{
    [Fact]
    public void A_check_is_tested_without_being_saved()
    {
        _state.Form = new CheckForm(item: null);
        Set("URL", "shop.example");
        Set("Warn if slower than", "800ms");
        var failure = new LocationStatus { Node = "oslo", Result = LocationResult.Failed, Last = new CheckResult { Reason = "HTTP 502" } };

        var draft = Run<TestCheckDraft>("Test", new CheckTestResult { Locations = { failure } });

        AssertBody("http = \"https://shop.example\", warn-slower-than = 800ms", new PutConfig { Body = draft.Body });
        Assert.Matches("Passed from 0 of 1 location.*\noslo.*HTTP 502", _state.Form.Message.Text);
        Assert.Empty(_state.PendingCommands);
    }

    [Fact]
    public void New_checks_and_nodes_start_with_the_focus_on_the_address()
    {
        _state.LiveFleet.Seed.Address = "127.0.0.1:4053";

        Assert.Equal("URL", new CheckForm(item: null).FieldToFocus?.Label);
        Assert.Equal("Seed address", new TokenForm(_state).FieldToFocus?.Label);
    }

    [Fact]
    public void The_error_ratio_template_writes_the_query()
    {
        _state.Form = RuleForm.CreateForType("query");
        Set("Start from", "Error ratio");
        Set("All requests", "hits_total");
        Set("Failed requests", "code=5*");

        Assert.Equal(
            "sum by (node) (rate(hits_total{code=~\"5.*\"}[5m])) / sum by (node) (rate(hits_total[5m]))", GetField("Query").Text);
        Assert.Equal("error-ratio", Save().Name);
    }

    [Fact]
    public void An_Uptime_Kuma_export_is_previewed_and_imported()
    {
        var path = Path.GetTempFileName();
        try
        {
            _state.Form = new KumaImportForm();
            Set("File", path);
            _state.Form.Actions[0].Run(_state);
            Assert.Contains("is empty", GetField("File").Error, StringComparison.Ordinal);

            File.WriteAllText(path, """{ "monitorList": [] }""");
            Assert.True(Run<ImportConfig>("Preview", new ImportReport()).DryRun);
            var import = Run<ImportConfig>("Import", new ImportReport());
            Assert.Equal((false, """{"monitorList":[]}"""), (import.DryRun, import.Files[0].Text));
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public void An_Uptime_Kuma_database_is_uploaded_in_parts_before_its_settings_are_imported()
    {
        var path = Path.GetTempFileName();
        try
        {
            File.WriteAllBytes(path, [.. "SQLite format 3\0"u8, .. new byte[KumaDatabaseUpload.PartBytes]]);
            _state.Form = new KumaImportForm();
            Set("File", path);

            Run<KumaDatabasePart>("Preview", new QueryRefused { Text = "no space" });
            Assert.Equal(("no space", 0), (_state.Form.Message.Text, _state.PendingCommands.Count));

            var settings = new ImportFile { Name = path, Text = "{}" };
            var first = Run<KumaDatabasePart>("Import", new KumaDatabaseReceipt());
            var last = Respond<KumaDatabasePart>(new KumaDatabaseReceipt { Settings = settings });
            Assert.Equal(File.ReadAllBytes(path), first.Data.Concat(last.Data));
            Assert.Equal(settings, Assert.Single(Respond<ImportConfig>(new ImportReport()).Files));
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public void A_Gatus_directory_is_imported_with_only_the_variables_that_it_uses()
    {
        var directory = Directory.CreateTempSubdirectory().FullName;
        try
        {
            var variables = Path.Combine(directory, ".env");
            File.WriteAllText(variables, "# Hosts\nexport HOST=a");
            _state.Form = new GatusImportForm();
            Set("Config", directory);
            Set("Variables file", variables);
            Set("Apprise URL", "http://apprise.example");
            _state.Form.Actions[0].Run(_state);
            Assert.Contains("contains no .yaml", GetField("Config").Error, StringComparison.Ordinal);
            Assert.Equal("line 2 must be NAME=value", GetField("Variables file").Error);
            Assert.Empty(_state.PendingCommands);

            File.WriteAllText(Path.Combine(directory, "a.yaml"), "endpoints: [{ url: $URL }]");
            File.WriteAllText(Path.Combine(directory, "b.yml"), "alerting: {}");
            File.WriteAllText(variables, "URL='http://a/?b=c'\r\nPASSWORD=unused\r\n");
            var import = Run<ImportConfig>("Import", new ImportReport());
            Assert.Equal(("gatus", 2, "http://apprise.example"), (import.Format, import.Files.Count, import.AppriseUrl));
            Assert.Equal(KeyValuePair.Create("URL", "http://a/?b=c"), Assert.Single(import.Variables));
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }
}
