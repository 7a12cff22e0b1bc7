using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Tests.Forms;

public sealed class ScrapeTargetFormTests : EntryFormTestBase
{
    private const string Url = "http://localhost:8080/metrics";

    [Fact]
    public void A_new_target_requires_nodes_and_is_named_after_its_address()
    {
        ConfigEditor.Add(_state, ConfigKind.ScrapeTargets);
        Set("URL", Url);
        _state.Form!.Actions.Single(action => action.Name == "Save").Run(_state);
        Assert.NotEmpty(GetField("Nodes").Error);
        Assert.Empty(_state.PendingCommands);

        Set("Nodes", "role=web, db-1");
        Set("Keep metrics", "shop_*, orders");
        var put = Save();

        Assert.Equal(("applications", "localhost-8080"), (put.Kind, put.Name));
        AssertBody($"""prometheus = "{Url}", nodes = ["role=web", db-1], keep = ["shop_*", orders]""", put);
    }

    [Fact]
    public void Editing_a_target_keeps_its_token_and_other_settings()
    {
        const string body = $"""prometheus = "{Url}", token = "<secret>", nodes = [web-1], max-series = 3000""";
        Edit(ConfigKind.ScrapeTargets, body);
        Set("Interval", "30s");

        AssertBody($"{body}, interval = 30s", Save());
    }

    [Fact]
    public void A_rejected_URL_is_reported_at_its_field()
    {
        ConfigEditor.Add(_state, ConfigKind.ScrapeTargets);
        Set("URL", "localhost:8080");
        Set("Nodes", "*");

        Run<PutConfig>("Save", new QueryRefused { Field = "prometheus", Detail = "must be an http or https URL" });

        Assert.Equal("must be an http or https URL", GetField("URL").Error);
    }
}
