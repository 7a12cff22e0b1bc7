using System.CommandLine;
using System.Text.Json.Nodes;
using ClusterMonitor.Tui.Forms.Settings;
using static ClusterMonitor.Tui.Commands.Access.AccessCommands;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>Implements <c>node add</c>, <c>node rename</c> and <c>node label</c>.</summary>
internal static class NodeCommands
{
    private const string LabelsKind = "node-labels";

    public static void AddTo(ProgramCommand node)
    {
        EnrollmentCommands.ConfigureCreate(
            node.AddCommand("add", "Print the command that installs and enrolls the agent on a host"), _ => AkkaConfig.AgentRole);

        NodeRemovalCommands.AddTo(node);
        ConfigureRename(node.AddCommand("rename", "Rename a node and keep its history, alerts and settings"));

        var label = node.AddCommand("label", "Assign labels to nodes. These labels override those set on the agent");
        var nodeName = new Argument<string>("NAME") { Description = RolloutRunner.NodesDescription };
        nodeName.Validators.Add(OptionValidators.CreateValidator(
            "NAME", text => RolloutRunner.IsSelector(text) ? null : OptionValidators.ValidateNodeName(text)));
        var labels = new Argument<string[]>("KEY=VALUE") { Description = "Labels to set", Arity = ArgumentArity.ZeroOrMore };
        labels.Validators.Add(OptionValidators.CreateValidator("KEY=VALUE", OptionValidators.ValidateLabel));
        var unset = new Option<string[]>("--unset") { HelpName = "KEY", Description = "Label to remove (repeatable)" };
        label.Add(nodeName, labels, unset);
        label.SetHandler(run => LabelAsync(
            run, run.Arguments.GetRequiredValue(nodeName), run.Arguments.GetValue(labels) ?? [], run.Arguments.GetValue(unset) ?? []));
    }

    private static void ConfigureRename(ProgramCommand command)
    {
        var oldName = new Argument<string>("OLD") { Description = "The current name" };
        var newName = new Argument<string>("NEW") { Description = "The new name" };
        newName.Validators.Add(OptionValidators.CreateValidator("NEW", OptionValidators.ValidateNodeName));
        var dryRun = new Option<bool>("--dry-run") { Description = "Only show the entries that will not follow the node" };
        command.Add(oldName, newName, dryRun);
        command.SetHandler(async run =>
        {
            var request = new RenameNode
            {
                Node = run.Arguments.GetRequiredValue(oldName),
                Name = run.Arguments.GetRequiredValue(newName),
                DryRun = run.Arguments.GetValue(dryRun),
                User = GetUserName(run),
            };
            var done = await AskAsync<CommandSucceeded>(run, request).ConfigureAwait(false);
            run.Report(done.Text);
            foreach (var warning in done.Warnings)
            {
                run.Context.WriteError($"warning: {warning}");
            }

            return ExitCodes.Success;
        });
    }

    private static async Task<int> LabelAsync(CommandInvocation run, string name, string[] assignments, string[] unset)
    {
        if (assignments.Length + unset.Length == 0)
        {
            throw new UsageError("specify labels to set, such as role=db, or --unset KEY");
        }

        if (RolloutRunner.IsSelector(name))
        {
            var request = new LabelNodes { Nodes = { name }, Labels = { LabelText.ToDictionary(assignments) }, Unset = { unset } };
            return await OperatorCommandRunner.RunAsync(run, user => new LabelNodes(request) { User = user }).ConfigureAwait(false);
        }

        var entries = await AskAsync<ConfigList>(run, new ListConfig { Kind = LabelsKind }).ConfigureAwait(false);
        var entry = entries.Items.FirstOrDefault(item => item.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        var labels = JsonNode.Parse(entry?.Body ?? "{}")?["labels"]?.DeepClone() as JsonObject ?? [];
        foreach (var key in unset.Distinct())
        {
            if (!labels.Remove(key))
            {
                throw new UserError($"{name} has no assigned label \"{key}\"; remove an agent's own labels in its config file");
            }
        }

        foreach (var parts in assignments.Select(text => text.Split('=', 2, StringSplitOptions.TrimEntries)))
        {
            labels[parts[0]] = parts[1];
        }

        var entryName = entry?.Name ?? name;
        var precondition = entry is null
            ? new ConfigPrecondition { IfNoneMatch = { "*" } }
            : new ConfigPrecondition { IfMatch = { entry.Revision } };
        var body = new JsonObject { ["labels"] = labels }.ToJsonString();
        await ChangeAsync(run, labels.Count == 0
            ? new DeleteConfig { Kind = LabelsKind, Name = entryName, Precondition = precondition, User = GetUserName(run) }
            : new PutConfig { Kind = LabelsKind, Name = entryName, Body = body, Precondition = precondition, User = GetUserName(run) })
            .ConfigureAwait(false);
        if (assignments.Length > 0)
        {
            await WarnIfUnknownAsync(run, name).ConfigureAwait(false);
        }

        var summary = labels.Count == 0 ? "none" : string.Join(", ", labels.Select(label => $"{label.Key}={label.Value}"));
        return run.Report($"Labels assigned to {name}: {summary}");
    }

    /// <summary>An unknown node is not an error, because labels can be assigned before the node joins.</summary>
    private static async Task WarnIfUnknownAsync(CommandInvocation run, string name)
    {
        await using var link = SeedLink.Open(run);
        var fleet = new FleetState();
        await link.UpdateFleetAsync(fleet).ConfigureAwait(false);
        var names = fleet.Rows.Select(node => node.Name).ToList();
        if (!names.Contains(name, StringComparer.OrdinalIgnoreCase))
        {
            run.Context.WriteError(
                $"warning: node \"{name}\" not found; labels will apply when it joins{SpellingSuggester.FormatHint(name, names)}");
        }
    }
}
