using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Tests.Terminal;
using ClusterMonitor.Tui.Views;

namespace ClusterMonitor.Tui.Tests.Forms;

/// <summary>Tests forms in the Terminal.Gui main loop with simulated keyboard input.</summary>
public sealed class FormTests : WindowTestBase
{
    private const string CtrlS = "\u0013";

    public FormTests()
        : base(100, 30)
    {
    }

    [Fact]
    public void A_rule_is_replayed_over_the_last_24_hours_before_it_is_saved()
    {
        Type("w");
        Assert.Contains("Metric", ScreenText);
        Assert.Contains("New alert rule", ScreenText);
        var replay = GetActiveRequest<ReplayQuery>();
        Assert.Equal(86_400_000, replay.ToMs - replay.FromMs);

        // Move past the type, metric and comparison. Typing replaces the suggested threshold.
        Type("\r\r\r75");
        Assert.Matches("Threshold +75 +%", ScreenText);
        replay = GetActiveRequest<ReplayQuery>();
        Assert.Contains("above = \"75%\"", replay.Rule, StringComparison.Ordinal);
        var values = new HistorySeries { TimeMs = { 0, 60_000 }, Avg = { 0.2, 0.8 } };
        Respond(
            replay,
            new ReplayResponse
            {
                Nodes = 26,
                Total = 2,
                Firings = { new ReplayedFiring { Node = "db-1" }, new ReplayedFiring { Node = "db-1" } },
                ToMs = 120_000,
                Series = { new ReplayedSeries { Node = "db-1", Unit = "1", Threshold = 0.75, StepMs = 60_000, Values = values } },
            });
        Assert.Contains("Would have fired 2 times", ScreenText);
        Assert.Contains("─ db-1 ─", ScreenText);

        Type(CtrlS);
        var dryRun = _sentToSeed.OfType<SeedRequest>().Select(q => q.Request).OfType<PutConfig>().Single();
        Respond(dryRun, new ConfigResult());
        var save = _sentToSeed.OfType<SeedRequest>().Select(q => q.Request).OfType<PutConfig>().Single(put => !put.DryRun);
        Assert.Equal(("cpu-above-75", replay.Rule), (save.Name, Hocon.HoconReader.Read(save.Body, "rule").ToHocon()));
        Respond(save, new ConfigResult());
        Assert.Contains("Saved rule cpu-above-75", ScreenText);
        Assert.Null(_state.Form);
    }

    [Fact]
    public void An_average_replaces_the_suggested_duration_but_not_a_typed_one()
    {
        Type("w\t\t\t\t");
        _window.NewKeyDownEvent(Key.Backspace);
        _window.NewKeyDownEvent(Key.Backspace);
        Assert.Matches("For +5m", ScreenText);

        Type("10m");
        Assert.DoesNotContain("for =", GetActiveRequest<ReplayQuery>().Rule);

        Type("\t2m");
        _window.NewKeyDownEvent(Key.CursorUp);
        Type("5m");
        Assert.Matches(@"(?s)average = ""5m"".*for = ""2m""\s", GetActiveRequest<ReplayQuery>().Rule);
    }

    [Fact]
    public void A_rule_from_the_node_view_applies_to_that_node()
    {
        var node = _state.Fleet.Rows.First();
        _state.OpenNode(node.Id);
        Type("w");

        Assert.Matches($@"(?s)average = ""5m"".*nodes = \[?\s*""{node.Name}""", GetActiveRequest<ReplayQuery>().Rule);
    }

    [Fact]
    public void A_threshold_rule_selects_nodes_by_label()
    {
        Type("w\t\t\t\t\t\trole=web, db-1");

        Assert.Matches(@"nodes = \[\s*""role=web"",?\s+""db-1""", GetActiveRequest<ReplayQuery>().Rule);
    }

    [Fact]
    public void No_view_binds_a_key_that_opens_another_view()
    {
        var globalKeys = ViewCatalog.Entries.Where(entry => entry.IsKeyGlobal).Select(entry => (int?)entry.Key).ToList();
        globalKeys.RemoveAll(key => key is null);

        Assert.Empty(
            from view in ViewCatalog.Create()
            from shortcut in view.Keys.Hints.Concat(view.Keys.HelpEntries.SelectMany(entry => entry.Keys))
            where shortcut.Bindings.Any(binding => binding.Handler is not null && globalKeys.Contains(binding.Key.TypedRune?.Value))
            select $"{view.Name}: {shortcut.Name}");
    }

    [Fact]
    public void A_query_rule_starts_from_a_template()
    {
        Type("9:new-query-rule\r ");
        Assert.Contains("rate(errors_total[5m])", ScreenText);
        Assert.Matches("Threshold +5%", ScreenText);
        Assert.Contains("rate(errors_total[5m])", GetActiveRequest<ReplayQuery>().Rule);

        // Return to the first template, and replace the nodes.
        Type("  \t\t\t\t\trole=web");
        var replay = GetActiveRequest<ReplayQuery>();
        Respond(replay, new ReplayResponse { Nodes = 4, Total = 1, Firings = { new ReplayedFiring { NodeId = "seed", Node = "fleet" } } });
        Assert.Contains("Would have fired once in the last 24 hours for the fleet", ScreenText);

        Type(CtrlS);
        var save = _sentToSeed.OfType<SeedRequest>().Select(q => q.Request).OfType<PutConfig>().Single();
        Assert.Equal("nodes-up", save.Name);
        Assert.Matches(@"sum\(clustermonitor_node_up\).*""below"":""3"".*role=web", save.Body);
    }

    [Fact]
    public void Form_input_does_not_reach_the_view_and_Ctrl_C_still_quits()
    {
        Type(":receiver\r");
        Assert.Contains("New receiver", ScreenText);
        Type("\tq7?");
        Assert.Contains("q7?", ScreenText);
        Assert.Equal("nodes", _state.View.Name);
        Assert.Empty(_invokedCallbacks);
        Type("\u0003");
        Assert.Equal(["quit"], _invokedCallbacks);
    }

    [Fact]
    public void A_type_is_selected_by_its_first_letter_and_secrets_are_masked()
    {
        Type(":receiver\rp\thunter2");
        Assert.Contains("[PagerDuty]", ScreenText);
        Assert.DoesNotContain("hunter2", ScreenText);
        Assert.Contains("*******", ScreenText);

        Type(CtrlS);
        var put = _sentToSeed.OfType<SeedRequest>().Select(q => q.Request).OfType<PutConfig>().Single();
        Assert.Equal(("pagerduty", """{"key":"hunter2","type":"pagerduty"}"""), (put.Name, put.Body));
    }

    [Fact]
    public void A_long_form_scrolls_and_shows_errors_below_their_fields()
    {
        _app.Driver!.SetScreenSize(80, 24);
        _state.Form = new CheckForm(item: null);
        _window.Post(_ => { });
        Assert.Matches(@"Interval +\(default: 10s\)", ScreenText);
        Assert.DoesNotContain("Timeout", ScreenText);

        Type("\tsoon\t\t\t\t ");
        Assert.Matches(@"More options +\[x\]", ScreenText);
        Assert.Matches(@"EXPECTED RESPONSE.*\n.*Expected status codes", ScreenText);
        Assert.DoesNotContain("Labels", ScreenText);
        Type(new string('\t', _state.Form.Fields.Count(field => field.IsVisible) - 7) + "team");
        Assert.Matches("Labels +team", ScreenText);

        Type(CtrlS);
        Assert.Matches(@"URL .*\n.*! required.*\n.*Interval +soon.*\n.*! must be a duration", ScreenText);
        Assert.Contains("Correct these fields: URL, Interval, Labels", ScreenText);
        Type("shop.example");
        Assert.DoesNotContain("! required", ScreenText);
        Assert.Contains("Correct these fields: Interval, Labels", ScreenText);

        foreach (var field in _state.Form.Fields.Where(field => field.Error.Length > 0).ToList())
        {
            field.Edit("");
        }

        _window.Post(_ => { });
        Assert.DoesNotContain("Correct these", ScreenText);
    }

    [Fact]
    public void The_token_form_warns_about_a_local_seed_before_a_token_is_created()
    {
        Assert.DoesNotContain("local connections", new TokenForm(_state).Message.Text);
        _state.LiveFleet.Seed.Address = "127.0.0.1:4053";
        Assert.Contains("local connections", new TokenForm(_state).Message.Text);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_token_form_shows_the_clustermonitor_join_command(bool allowLogs)
    {
        Type(allowLogs ? "N \t\t\t\t \t\r" : "N");
        var request = _sentToSeed.OfType<SeedRequest>().Select(q => q.Request).OfType<CreateJoinToken>().Last();
        Respond(request, new CommandSucceeded { Join = CreateJoinDetails("seed.example:4053", "cm1.example") });

        Assert.Contains("clustermonitor agent join seed.example:4053", ScreenText);
        Assert.Equal(allowLogs, _state.Form!.Message.Text.EndsWith(" --allow-logs", StringComparison.Ordinal));

        _state.Form.Fields.Single(field => field.Label == "Role").Edit("fleet");
        Assert.DoesNotContain("cm1.example", _state.Form.Message.Text);
    }

    [Fact]
    public void Adding_a_node_shows_the_command_first_and_hides_the_options()
    {
        Type("N");
        var request = _sentToSeed.OfType<SeedRequest>().Select(q => q.Request).OfType<CreateJoinToken>().Single();
        Respond(request, new CommandSucceeded { Join = CreateJoinDetails("seed.example:4053", "cm1.x"), PublicKeyPin = "sha256//y" });
        Assert.Matches("(?s)Run this command.*curl ", ScreenText);
        Assert.DoesNotContain("Expires in", ScreenText);

        Type("c");
        Assert.Contains("Sent to the terminal clipboard", ScreenText);
        Type(" ");
        Assert.Matches("(?s)Expires in.*curl ", ScreenText);
    }

    [Fact]
    public void The_token_form_shows_and_copies_the_install_command()
    {
        Type("N \t\t\t\t " + CtrlS);
        var request = _sentToSeed.OfType<SeedRequest>().Select(q => q.Request).OfType<CreateJoinToken>().Last();
        Respond(request, new CommandSucceeded { Join = CreateJoinDetails("[2001:db8::1]:4053", "cm1.x"), PublicKeyPin = "sha256//y" });
        Assert.Matches("(?s)curl -q -sSkm60 .*agent join ", ScreenText);

        _state.Form!.Actions.Single(action => action.Name == "Copy").Run(_state);
        Assert.Equal(
            """sh -c "curl -q -sSkm60 --pinnedpubkey sha256//y \"https://[2001:db8::1]:4053/install/cm1.x\" --noproxy 2001:db8::1 """
                + "|| echo exit 1\" | sh -s -- --allow-logs",
            _state.PendingClipboardText);
    }

    [Fact]
    public void The_token_form_shows_the_steps_for_Kubernetes()
    {
        Type("N \t    \tprod" + CtrlS);
        var request = _sentToSeed.OfType<SeedRequest>().Select(q => q.Request).OfType<CreateJoinToken>().Last();
        Respond(request, new CommandSucceeded { Join = CreateJoinDetails("seed.example:4053", "cm1.example") });

        Assert.True(request is { Names: "prod-*", Fleet: true, Ephemeral: false });
        Assert.Contains("kubectl apply -k packaging/kubernetes", ScreenText);
        Assert.Contains("=seeds='seed.example:4053' --from-literal=token=cm1.example", _state.Form!.Message.Text);
    }

    [Fact]
    public void The_token_form_creates_lists_and_revokes_a_fleet_token()
    {
        var requests = _sentToSeed.OfType<SeedRequest>().Select(q => q.Request);
        Type("N \t   \t\tshop" + CtrlS);
        Assert.True(requests.OfType<CreateJoinToken>().Last() is { Role: "agent", Fleet: true, Ephemeral: true, Pool: "shop", ForMs: 0 });

        Type("\t\t\t\t\r");
        var token = new JoinTokenInfo { Id = "0a1b2c3d", State = "active", NamePattern = "web-*", Fleet = true, Used = 3 };
        Respond(requests.OfType<ListJoinTokens>().Single(), new JoinTokenList { Items = { token } });
        Assert.Contains("0a1b2c3d web-*: fleet, 3 uses, valid until revoked", ScreenText);

        Type("\t\ry");
        Assert.Equal(token.Id, requests.OfType<RevokeJoinToken>().Single().Id);
    }

    [Fact]
    public void The_token_form_allows_remote_agents_before_it_creates_the_token()
    {
        _state.LiveFleet.Seed.Address = "127.0.0.1:4053";
        Type("Nseed.example" + CtrlS);
        var put = _sentToSeed.OfType<SeedRequest>().Select(q => q.Request).OfType<PutConfig>().Single();
        Assert.Equal(("listeners", "remote-agents", """{"address":"seed.example"}"""), (put.Kind, put.Name, put.Body));
        Assert.Empty(_sentToSeed.OfType<SeedRequest>().Select(q => q.Request).OfType<CreateJoinToken>());

        Respond(put, new ConfigResult());
        var request = _sentToSeed.OfType<SeedRequest>().Select(q => q.Request).OfType<CreateJoinToken>().Last();
        Respond(request, new CommandSucceeded { Join = CreateJoinDetails("seed.example:4053", "cm1.example") });
        Assert.Matches("(?s)agent join seed.example:4053.*now accepts remote connections", ScreenText);
    }

    [Theory]
    [InlineData(ConfigItemSource.Default, """{"enabled":false}""", "enter the seed address.")]
    [InlineData(ConfigItemSource.File, """{"enabled":false}""", "restart the seed with --host 0.0.0.0.")]
    public void The_token_form_explains_how_to_allow_remote_agents(ConfigItemSource source, string body, string expected)
    {
        _state.LiveFleet.Seed.Address = "127.0.0.1:4053";
        var form = new TokenForm(_state);
        form.GetRequests(_state).Single().OnResponse(new ConfigItem { Source = source, Body = body, DefaultBody = "enabled = false" });

        Assert.EndsWith(expected, form.Message.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_token_form_creates_a_command_if_the_seed_address_is_not_needed()
    {
        _state.LiveFleet.Seed.Address = "127.0.0.1:4053";
        Type("N");
        Assert.Contains("Seed address", ScreenText);
        Respond(GetActiveRequest<GetConfig>(), new ConfigItem { Source = ConfigItemSource.Store, Body = """{"address":"seed.example"}""" });

        Assert.Single(_sentToSeed.OfType<SeedRequest>().Select(q => q.Request).OfType<CreateJoinToken>());
        Assert.DoesNotContain("Seed address", ScreenText);

        Type(" \t    ");

        Assert.Contains("[Kubernetes]", ScreenText);
        Assert.Matches("Seed address .*seed.example", ScreenText);
    }

    [Fact]
    public void The_join_command_of_a_local_seed_has_the_address_that_it_listens_on()
    {
        _state.LiveFleet.Seed.Address = "127.0.0.1:4053";
        Type("N" + CtrlS);
        Respond(_sentToSeed.OfType<SeedRequest>().Select(q => q.Request).OfType<CreateJoinToken>().Last(), new CommandSucceeded
        {
            Join = new JoinDetails(CreateJoinDetails("127.0.0.1:4053", "cm1.example")) { LoopbackWarning = "only listens on 127.0.0.1" },
        });

        Assert.Matches("(?s)agent join 127.0.0.1:4053.*enter the seed address", _state.Form!.Message.Text);
    }

    [Theory]
    [InlineData("one two\u0015new", "new")]
    [InlineData("\u0015", "")]
    [InlineData("one two\u0017new", "one new")]
    [InlineData("two\u0001one ", "one two")]
    public void A_text_field_accepts_the_readline_keys(string keys, string expected)
    {
        Type("N \t\t\t" + keys);

        Assert.Equal(expected, _state.Form!.Fields.Single(field => field.Label == "Name").Text);
    }

    [Fact]
    public void The_footer_hides_the_keys_of_the_view_while_a_form_is_open()
    {
        Assert.Contains("q quit", ScreenText);
        Type("N");
        Assert.DoesNotContain("q quit", ScreenText);
    }

    [Fact]
    public void The_quit_form_requires_explicit_confirmation()
    {
        foreach (var (keys, shouldQuit) in new[] { ("\r", false), ("n", false), ("\ty", true) })
        {
            _state.Form = new QuitForm("3 agents are connected.", () => { });
            _window.Post(_ => { });
            Assert.Contains("3 agents are connected.", ScreenText);
            Type(keys);
            Assert.Equal((shouldQuit, shouldQuit), (_invokedCallbacks.Count > 0, _state.Form is not null));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_quit_form_offers_the_service_only_if_it_can_be_installed(bool canInstall)
    {
        var isChosen = false;
        _state.Form = new QuitForm("Stop the seed?", () => Assert.Fail("kept running"), canInstall ? () => isChosen = true : null);
        _window.Post(_ => { });
        Assert.Equal(canInstall, ScreenText.Contains("Install service", StringComparison.Ordinal));

        Type("s");

        Assert.Equal((canInstall, canInstall), (isChosen, _state.QuitRequested));
    }

    [Fact]
    public void Form_text_contains_only_ASCII()
    {
        foreach (var form in new Form[]
        {
            new RuleForm(MetricSelection.FromColumn(SummaryColumn.Cpu), 0.5),
            ReceiverForm.Create(_state),
            new TokenForm(_state),
            new QuitForm("Stop the seed?", () => { }),
        })
        {
            var texts = form.Fields
                .SelectMany(f => f.Options.Append(f.Label).Append(f.Text).Append(f.Hint))
                .Concat(form.Actions.Select(a => a.Name))
                .Append(form.Title)
                .Append(form.Message.Text);
            Assert.All(texts, text => Assert.True(System.Text.Ascii.IsValid(text), text));
        }
    }

    [Theory]
    [InlineData(40, 10)]
    [InlineData(80, 24)]
    [InlineData(200, 60)]
    public void The_focused_field_is_visible_at_every_screen_size(int width, int height)
    {
        _app.Driver!.SetScreenSize(width, height);
        Type("w");
        foreach (var field in _state.Form!.Fields.Where(field => field.IsVisible))
        {
            Assert.Contains(field.Label, ScreenText, StringComparison.Ordinal);
            Type("\t");
        }

        Assert.Contains("Save", ScreenText);
    }

    private static JoinDetails CreateJoinDetails(string seed, string token) => new() { Program = "NodeAgent", Seed = seed, Token = token };
}
