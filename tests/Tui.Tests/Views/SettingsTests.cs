using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;
using Hocon;

namespace ClusterMonitor.Tui.Tests.Views;

public sealed class SettingsTests : ViewTestBase
{
    [Fact]
    public void Resuming_a_receiver_keeps_its_secrets_and_reloads_the_list()
    {
        Open("receivers");
        var keyBefore = _state.View.GetRequests(_state).First().Key;
        Assert.Matches(@"(?s)chat +slack +failing since.*ops +email +paused.*HTTP 404", ScreenText);

        Type("jz");
        Respond<GetConfig>(SampleSettings.Find("receivers", "ops"));
        var put = Respond<PutConfig>(new ConfigResult());

        AssertBody("""type = email, to = ["ops@example.org"], password = "<secret>" """, put);
        Assert.Equal(("5", "Resumed receiver ops"), (put.Precondition.IfMatch.Single(), _state.Notice.Text));
        Assert.NotEqual(keyBefore, _state.View.GetRequests(_state).First().Key);
    }

    [Fact]
    public void A_warning_about_a_paused_receiver_is_shown_in_full()
    {
        Open("receivers");
        Type("z");
        Respond<GetConfig>(SampleSettings.Find("receivers", "chat"));
        Assert.Empty(_state.PendingCommands);
        _state.Form!.Actions[1].Run(_state);
        Respond<PutConfig>(new ConfigResult { Warnings = { "all receivers of route rest are paused" } });

        Assert.Equal("Warning: all receivers of route rest are paused", _state.Form!.Message.Text);
    }

    [Fact]
    public void Resuming_a_built_in_rule_that_has_no_other_change_restores_it()
    {
        Type(":rules node-left\n");
        SampleConfig.LoadRules(_state);
        Type("z");
        Respond<GetConfig>(new ConfigItem
        {
            Name = "node-left",
            Source = ConfigItemSource.Store,
            Body = """{"enabled":false}""",
            DefaultBody = """{"state":"left"}""",
        });

        Assert.Equal("node-left", Respond<DeleteConfig>(new ConfigResult()).Name);
    }

    [Fact]
    public void Marked_checks_are_changed_in_one_request_and_failures_are_listed()
    {
        Open("checks");
        Type("  z");
        _state.Form!.Actions[1].Run(_state);
        var error = new ConfigApplyError { Name = "shop", Refusal = new QueryRefused { Text = "not found" } };
        var request = Respond<ChangeChecks>(new ConfigApplyResult { Errors = { error } });

        Assert.Equal((CheckAction.Pause, "api shop"), (request.Action, string.Join(' ', request.Names)));
        Assert.Equal(("Paused 1 of 2 checks", "shop: not found"), (_state.Form!.Title, _state.Form.Message.Text));
    }

    [Fact]
    public void A_paused_check_is_listed_and_can_be_resumed()
    {
        Open("checks");
        Press(Key.End);
        Assert.Matches("legacy +paused", ScreenText);

        Type("z");
        Respond<GetConfig>(SampleSettings.Find("checks", "legacy"));
        AssertBody("http = \"https://legacy.example/\"", Respond<PutConfig>(new ConfigResult()));
    }

    [Fact]
    public void The_next_key_acts_on_the_entry_that_was_just_added()
    {
        Open("routes");
        Type("N");
        Set(("Name", "added"), ("Send to", "chat"));
        var added = new ConfigItem { Name = "added", Source = ConfigItemSource.Store, Body = Save<PutConfig>().Body };
        _state.View.GetRequests(_state).First().OnResponse(new ConfigList { Items = { SampleSettings.Find("routes", "critical"), added } });
        Type("E");

        Assert.Equal("added", Assert.IsType<GetConfig>(_state.PendingCommands.Dequeue().Request).Name);
    }

    [Fact]
    public void The_first_route_requests_a_catch_all_route()
    {
        Open("routes");
        _state.View.GetRequests(_state).First().OnResponse(new ConfigList());
        Type("N");
        Set(("Name", "added"), ("Send to", "chat"), ("Severities", "critical"));

        Assert.Contains("add-catch-all", Save<PutConfig>().Body, StringComparison.Ordinal);
    }

    [Fact]
    public void A_new_check_is_selected_and_pending()
    {
        Open("checks");
        Type("N");
        _state.Form!.Fields.First(field => field.Label == "URL").Edit("https://www.example/");
        var added = new CheckInfo { Name = Save<PutConfig>().Name, Status = new() { State = AvailabilityState.AvailabilityJoining } };
        _state.View.GetRequests(_state).First().OnResponse(new ChecksFrame { Checks = { added } });
        Assert.Matches($"{added.Name} +. pending", ScreenText);
        Type("E");

        Assert.Equal(added.Name, Assert.IsType<GetConfig>(_state.PendingCommands.Dequeue().Request).Name);
    }

    [Fact]
    public void A_new_route_shows_all_errors_at_once()
    {
        Open("routes");
        Type("N");
        Set(("Name", "to pager"), ("Send to", "pager"), ("Severities", "high"), ("Labels", "prod"), ("Remind every", "30"));
        _state.Form!.Actions[0].Run(_state);

        Assert.Empty(_state.PendingCommands);
        Assert.Equal(
            ["Name", "Send to", "Severities", "Labels", "Remind every"], _state.Form.Fields.Where(f => f.Error != "").Select(f => f.Label));
    }

    [Fact]
    public void Editing_a_route_changes_only_the_edited_settings()
    {
        Open("routes");
        Type("E");
        Respond<GetConfig>(SampleSettings.Find("routes", "critical"));
        Set(("Send to", "chat"), ("Labels", "dc=fra, ams env=prod"), ("Then to", "ops"));

        AssertBody(
            """
            order = 100, match { severity = critical, labels { dc = [fra, ams], env = [prod] } }, receivers = [chat]
            escalate = [{ after = 30m, receivers = [chat] }, { receivers = [ops] }]
            """,
            Save<PutConfig>());
    }

    [Fact]
    public void A_route_with_times_is_saved_with_the_local_time_zone()
    {
        Open("routes");
        Type("N");
        Set(("Name", "weekend"), ("Send to", "chat"), ("Days", "saturday, last friday"));

        var match = HoconReader.Read(Save<PutConfig>().Body, "").Find(["match"]);
        Assert.Equal(["days=saturday", "days=last friday", $"zone={_state.Clock.Zone.Id}"], SettingText.GetTerms(match));
    }

    [Fact]
    public void Moving_a_route_renumbers_the_routes_if_there_is_no_room()
    {
        Open("routes");
        Press(Key.End);
        Type(":move-up\n");

        var orders = _state.PendingCommands.Select(command => (PutConfig)command.Request)
            .Select(put => $"{put.Name} {((HoconScalar)HoconReader.Read(put.Body, "").Find(["order"])!).Text}");
        Assert.Equal(["critical 0", "unused 100", "rest 200"], orders);
    }

    [Fact]
    public void Maintenance_starts_for_every_matching_node_and_check()
    {
        Open("maintenance");
        Type("N");
        SampleSettings.Load(_state);
        var node = _state.LiveFleet.Rows.First().Name;
        Set(("Nodes or checks", $"{node}, apl"));
        _state.Form!.Actions[0].Run(_state);
        Assert.Contains("no node or check matches \"apl\"", _state.Form.Fields[0].Error, StringComparison.Ordinal);

        Set(("Nodes or checks", $"{node}, api"), ("Duration", "2h"));
        var first = Save<SetMaintenance>(new CommandSucceeded());
        var second = Respond<SetMaintenance>(new CommandSucceeded());

        Assert.Equal((node, false, "api", true, 7_200_000L), (first.Node, first.IsCheck, second.Node, second.IsCheck, second.ForMs));
        Assert.Null(_state.Form);
    }

    [Fact]
    public void Editing_a_paused_schedule_keeps_its_nodes_and_times_and_leaves_it_paused()
    {
        Open("maintenance");
        Press(Key.End);
        Type("E");
        Respond<GetConfig>(SampleSettings.Find("maintenance", "updates"));
        var saved = HoconReader.Read(Save<PutConfig>().Body, "");

        Assert.Equal(
            ConfigJson.Serialize(HoconReader.Read(SampleSettings.Find("maintenance", "updates").Body, "")),
            ConfigJson.Serialize(saved));
    }

    [Fact]
    public void A_restored_user_is_marked_until_it_is_confirmed()
    {
        Open("users");
        Assert.Matches("ann +operator +password", ScreenText);
        var restored = new ConfigItem(SampleSettings.Find("users", "ann")) { Problem = "restored from a backup" };

        _state.View.GetRequests(_state).First().OnResponse(new ConfigList { Items = { restored } });

        Assert.Matches("ann +operator +unconfirmed", ScreenText);
    }

    [Fact]
    public void An_invitation_shows_its_link()
    {
        Open("users");
        Type("N");
        Set(("Name", "bo"), ("Role", "operator"), ("Nodes", "web-*, team=shop"), ("Access ends in", "12h"));
        var invitation = Save<InviteUser>(new SignInLink { Url = "https://monitor.example/signin?k=1", Name = "bo", Role = "operator" });

        Assert.Equal(("operator", "web-* team=shop", 43_200_000L), (invitation.Role, string.Join(' ', invitation.Nodes), invitation.ForMs));
        Assert.True(invitation.CreateOnly);
        Assert.StartsWith("https://monitor.example/signin?k=1\n", _state.Form!.Message.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Two_factor_authentication_can_be_required_and_reset()
    {
        Open("users");
        Type(":require-2fa\n");
        Set(("Required for", "operator"));
        AssertBody("required-role = operator", Save<PutConfig>());

        Type(":reset-2fa\n");
        _state.Form!.Actions.Single(action => action.Name == "Reset").Run(_state);
        var reset = Respond<DeleteConfig>(new ConfigResult());
        Assert.Equal(("second-factors", "ann"), (reset.Kind, reset.Name));
    }

    [Theory]
    [InlineData("Delete and revoke", "tokens/old", "tokens/edited", "users/ann")]
    [InlineData("Delete only", "users/ann")]
    public void Deleting_a_user_offers_to_revoke_the_tokens_that_they_created(string action, params string[] expected)
    {
        Open("users");
        Type("D");
        ConfigItem[] tokens =
        [
            new() { Name = "old", Body = "{}", Author = "ann" },
            new() { Name = "edited", Body = """{"created-by":"Ann"}""", Author = "bob" },
            new() { Name = "other", Body = """{"created-by":"bob"}""", Author = "ann" },
        ];
        Respond<ListConfig>(new ConfigList { Items = { tokens } });
        Respond<GetConfig>(SampleSettings.Find("users", "ann"));

        _state.Form!.Actions.Single(candidate => candidate.Name == action).Run(_state);

        var requests = expected.Select(_ => Respond<DeleteConfig>(new ConfigResult())).ToList();
        Assert.Equal(expected, requests.Select(request => $"{request.Kind}/{request.Name}"));
        Assert.Null(_state.Form);
    }

    [Fact]
    public void An_invitation_does_not_replace_the_role_of_an_existing_user()
    {
        Open("users");
        Type("N");
        Set(("Name", "ann"));
        _state.Form!.Actions[0].Run(_state);

        Assert.Empty(_state.PendingCommands);
        Assert.StartsWith("ann already exists", _state.Form.Fields[0].Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_route_that_drops_alerts_cannot_escalate()
    {
        Open("routes");
        Type("N");
        Set(("Name", "late"), ("Send to", "nobody"), ("Escalate to", "chat"));
        _state.Form!.Actions[0].Run(_state);

        Assert.Equal("Escalate to", _state.Form.Fields.Single(f => f.Error != "").Label);

        Set(("Escalate to", ""));
        Assert.Contains("\"receivers\":[]", Save<PutConfig>().Body, StringComparison.Ordinal);
    }

    [Fact]
    public void Editing_a_schedule_keeps_awkward_text()
    {
        const string Body = """{"nodes":{"labels":{"site":"New York"}},"from":"02:00","to":"04:00","reason":"a\nb"}""";
        foreach (var nodes in new[] { "site=\"New York\"", "web-*, site=\"New York\"" })
        {
            _state.Form = new MaintenanceForm(_state, new(new ConfigItem { Name = "m", Source = ConfigItemSource.Store, Body = Body }));
            Set(("Nodes or checks", nodes), ("Duration", "3h"));
            var saved = Save<PutConfig>().Body;
            Assert.Matches("""labels":\{"site":\[?"New York".*"to":"05:00","reason":"a\\nb"\}$""", saved);
        }
    }

    [Fact]
    public void An_edited_reason_or_announcement_keeps_its_line_breaks()
    {
        const string Body = """{"from":"02:00","to":"04:00","reason":"a\nb","public":"c\nd"}""";
        _state.Form = new MaintenanceForm(_state, new(new ConfigItem { Name = "m", Source = ConfigItemSource.Store, Body = Body }));
        Set(("Reason", GetText("Reason").Replace('b', 'B')), ("Announcement", GetText("Announcement").Replace('d', 'D')));
        Assert.EndsWith("""
            "reason":"a\nB","public":"c\nD"}
            """, Save<PutConfig>().Body, StringComparison.Ordinal);

        _state.Form = new MaintenanceForm(_state, nodes: "api", reason: "a\nb");
        SampleSettings.Load(_state);
        Set(("Reason", GetText("Reason").Replace('b', 'B')));
        Assert.Equal("a\nB", Save<SetMaintenance>(new CommandSucceeded()).Reason);

        string GetText(string label) => _state.Form!.Fields.Single(f => f.Label == label).Text;
    }

    [Fact]
    public void A_new_maintenance_window_is_selected_when_the_seed_reports_it()
    {
        Open("maintenance");
        Press(Key.End);
        Type("N");
        Assert.Distinct(_state.GetRequests().Select(request => request.Key));
        SampleSettings.Load(_state);
        Set(("Nodes or checks", "api"));
        Save<SetMaintenance>(new CommandSucceeded());
        var check = new CheckInfo { Name = "api", Status = new() { MaintenanceUntilMs = _state.Clock.SeedNowMs + 3_600_000 } };
        _state.View.GetRequests(_state).Single(r => r.Request is ChecksPull).OnResponse(new ChecksFrame { Checks = { check } });
        Type("D");

        Assert.Equal("End maintenance for api now? (y/n)", _state.Form!.Message.Text);
    }

    [Fact]
    public void The_checks_view_shows_no_count_until_the_list_has_loaded()
    {
        Type("2");
        Assert.Matches(@"\+- checks -+\+", ScreenText);

        _state.View.GetRequests(_state).First().OnResponse(new ChecksFrame());
        Assert.Matches(@"\+- checks -+ 0 -\+", ScreenText);
    }

    [Fact]
    public void Assigned_labels_survive_an_edit()
    {
        Type("E");
        const string Body = """labels.note = "a b=c" """;
        Respond<ListConfig>(new ConfigList
        {
            Items = { new ConfigItem { Name = _state.Nodes.Selected!.Name, Source = ConfigItemSource.Store, Body = Body } },
        });

        AssertBody(Body, Save<PutConfig>());
    }

    [Fact]
    public void Labels_can_be_separated_by_commas_or_spaces()
    {
        Type("E");
        Respond<ListConfig>(new ConfigList());
        Set(("Labels", "role=db team = shop, site=Frankfurt, room 2"));

        AssertBody("labels { role = db, team = shop, site = \"Frankfurt, room 2\" }", Save<PutConfig>());
    }

    [Fact]
    public void Removing_a_node_requires_confirmation()
    {
        _state.Nodes.Select(_state.LiveFleet.Rows.First(row => row.State == AvailabilityState.AvailabilityUp).Id);
        Type("D");
        Assert.EndsWith("first stop its agent.", _state.Form!.Message.Text, StringComparison.Ordinal);

        _state.Form = null;
        _state.Nodes.Select(_state.LiveFleet.Rows.First(row => row.IsUnavailable).Id);
        Type("D");
        Assert.Equal(("Cancel", 0), (_state.Form!.Actions[0].Name, _state.PendingCommands.Count));

        _state.Form.Actions[1].Run(_state);
        Assert.Equal(_state.Nodes.Selected!.Id, Respond<ForgetNode>(new CommandSucceeded { Text = "Removed" }).Node);
        Assert.Null(_state.Form);
    }

    [Fact]
    public void Renaming_a_node_shows_an_error_in_the_form_and_the_affected_entries_before_it_renames()
    {
        var node = _state.LiveFleet.Rows.First();
        _state.OpenNode(node.Id);
        Type(":rename\n");
        var form = _state.Form!;
        form.Fields[0].Text = "shop";
        form.Actions[0].Run(_state);
        Respond<RenameNode>(new QueryRefused { Text = "the name shop is in use" });
        Assert.Equal((form, "the name shop is in use"), (_state.Form, form.Message.Text));

        form.Actions[0].Run(_state);
        string[] warnings = ["users/ann selects a but not shop"];
        Assert.True(Respond<RenameNode>(new CommandSucceeded { Warnings = { warnings } }).DryRun);
        Assert.Contains(warnings[0], form.Message.Text, StringComparison.Ordinal);
        Assert.Empty(_state.PendingCommands);

        form.Actions[0].Run(_state);
        var request = Respond<RenameNode>(new CommandSucceeded { Text = "Renamed", Warnings = { warnings } });
        Assert.Equal((node.Id, "shop", false), (request.Node, request.Name, request.DryRun));
        Assert.Null(_state.Form);
    }

    [Fact]
    public void Retiring_a_node_requires_confirmation()
    {
        _state.Nodes.Select(_state.LiveFleet.Rows.First(row => row.IsUnavailable).Id);
        Type(":retire\n");
        Assert.Empty(_state.PendingCommands);

        _state.Form!.Actions[1].Run(_state);
        var command = Respond<RemoveNodes>(new CommandSucceeded { Text = "Retired" });
        Assert.Equal((true, _state.Nodes.Selected!.Name), (command.Retire, Assert.Single(command.Nodes)));
    }

    [Fact]
    public void An_operator_sees_neither_users_nor_labels()
    {
        _state.IsAdmin = null;
        _state.GetRequests().Single(request => request.Request is ListConfigKinds)
            .OnResponse(new ConfigKindList { Kinds = { new ConfigKindInfo { Name = "checks", Writable = true } } });

        Type("E");
        Assert.Empty(_state.PendingCommands);
        Assert.StartsWith("admin role required", _state.Notice.Text, StringComparison.Ordinal);
        Type("9");
        Assert.DoesNotContain("users", ScreenText, StringComparison.Ordinal);
    }

    [Fact]
    public void A_wrapped_join_command_is_still_one_shell_command()
    {
        var command = $"clustermonitor join seed.example:4053 --token cm1.{new string('x', 120)} --allow-logs";
        var lines = ClusterMonitor.Tui.Forms.FormView.WrapMessage(command, 80);

        Assert.All(lines[..^1], line => Assert.Equal((80, true), (line.Line.Length, line.CoversBorder)));
        Assert.Equal(command, string.Join('\n', lines.Select(line => line.Line)).Replace("\\\n", "", StringComparison.Ordinal));
    }

    private static void AssertBody(string expected, PutConfig request) => Assert.Equal(
        ConfigJson.Serialize(HoconReader.Read(expected, "expected")), ConfigJson.Serialize(HoconReader.Read(request.Body, "actual")));

    private void Open(string view)
    {
        Type($":{view}\n");
        SampleSettings.Load(_state);
    }

    private void Set(params (string Label, string Text)[] values)
    {
        foreach (var value in values)
        {
            _state.Form!.Fields.Single(f => f.Label == value.Label).Edit(value.Text);
        }
    }

    private T Save<T>(object? response = null)
    {
        _state.Form!.Actions[0].Run(_state);
        return Respond<T>(response ?? new ConfigResult());
    }

    private T Respond<T>(object response)
    {
        var request = _state.PendingCommands.Dequeue();
        _state.Apply(request, response);
        return Assert.IsType<T>(request.Request);
    }
}
