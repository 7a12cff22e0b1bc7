using System.CommandLine;
using static ClusterMonitor.Hosting.Output.OutputColumn;
using static ClusterMonitor.Tui.Commands.Access.AccessCommands;

namespace ClusterMonitor.Tui.Commands.Access;

/// <summary>Implements <c>node remove</c>, <c>node retire</c> and <c>node retired</c>.</summary>
internal static class NodeRemovalCommands
{
    public static void AddTo(ProgramCommand node)
    {
        Configure(node.AddCommand("remove", "Remove stopped nodes, revoke their certificates and delete their history"), retire: false);
        Configure(node.AddCommand("retire", "Retire stopped nodes, revoke their certificates and keep their history"), retire: true);

        var list = node.AddCommand("retired", "List retired nodes, newest first");
        var selector = new Argument<string>("NAME") { Description = RolloutRunner.NodesDescription, Arity = ArgumentArity.ZeroOrOne };
        var json = JsonLinesOutput.CreateOption();
        list.Add(selector, json);
        list.SetHandler(run => ListAsync(run, run.Arguments.GetValue(selector) ?? "", run.Arguments.GetValue(json)));
    }

    private static void Configure(ProgramCommand command, bool retire)
    {
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation" };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only show the affected nodes" };
        command.Add(yes, dryRun);
        AddWithArgument(command, "NAME", RolloutRunner.NodesDescription, async (run, name) =>
        {
            var request = new RemoveNodes { Nodes = { name }, Retire = retire, DryRun = run.Arguments.GetValue(dryRun) };
            if (!request.DryRun && !run.Arguments.GetValue(yes))
            {
                await ConfirmAsync(run, name, request).ConfigureAwait(false);
            }

            // ForgetNode also finds retired nodes.
            var removesOneNode = !retire && !request.DryRun && !RolloutRunner.IsSelector(name);
            return await OperatorCommandRunner.RunAsync(
                run, user => removesOneNode ? new ForgetNode { Node = name, User = user } : new RemoveNodes(request) { User = user })
                .ConfigureAwait(false);
        });
    }

    private static async Task ConfirmAsync(CommandInvocation run, string name, RemoveNodes request)
    {
        if (!run.Context.Terminals.IsInputTerminal)
        {
            var effect = request.Retire ? $"retiring {name}" : $"removing {name} deletes its history and";
            throw new UsageError($"{effect} revokes its certificate; add --yes to confirm");
        }

        var question = (request.Retire ? $"Retire {name}" : $"Remove {name}, delete its history") + " and revoke its certificate?";
        if (RolloutRunner.IsSelector(name))
        {
            var preview = await AskAsync<CommandSucceeded>(run, new RemoveNodes(request) { DryRun = true }).ConfigureAwait(false);
            question = $"{preview.Text}. {(request.Retire ? "History is kept" : "History is deleted")}. Continue?";
        }

        run.Context.Error.Write(ControlCharEscaper.Escape($"{question} [y/N] "));
        if (run.Context.ReadLine(false)?.Trim().ToLowerInvariant() is not ("y" or "yes"))
        {
            throw new UserError($"canceled; {name} was not {(request.Retire ? "retired" : "removed")}");
        }
    }

    private static async Task<int> ListAsync(CommandInvocation run, string selector, bool json)
    {
        var list = await AskAsync<RetiredNodeList>(run, new ListRetiredNodes { Selector = selector }).ConfigureAwait(false);
        if (json)
        {
            JsonLinesOutput.Write(run, RetiredNodesDto.From(list).Nodes);
        }
        else
        {
            run.Output.WriteTable(
                [Value("NAME"), Value("FIRST SEEN (UTC)", 3), Value("LAST SEEN (UTC)", 1), Value("RETIRED BY", 2), Value("ID", 4)],
                list.Nodes.Select(FormatRow),
                selector.Length > 0 ? $"no retired nodes match {selector}" : "no retired nodes");
        }

        if (list.Total > list.Nodes.Count)
        {
            run.Context.WriteError($"showing {list.Nodes.Count} of {list.Total} nodes; specify a name, pattern or label to find others");
        }

        return ExitCodes.Success;
    }

    private static string[] FormatRow(RetiredNode node) =>
    [
        node.Name,
        TimestampFormat.Format(node.FirstSeenMs),
        TimestampFormat.Format(node.LastSeenMs),
        node.RetiredBy.Length > 0 ? node.RetiredBy : "system",
        node.NodeId,
    ];
}
