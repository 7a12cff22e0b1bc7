using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class AddEventCommand
{
    public static void AddTo(ProgramCommand parent)
    {
        var command = parent.AddCommand("add", "Mark a deployment or another change in the event list, on charts and in notifications");
        var text = new Argument<string>("TEXT") { Description = "One line of up to 200 characters" };
        var nodes = new Option<string[]>("--node")
        {
            HelpName = "PATTERN",
            Description = "Node name, pattern such as web-*, or label such as role=web (repeatable) [default: all nodes]",
        };
        command.Add(text, nodes);
        command.SetHandler(async run =>
        {
            var request = new AddMark
            {
                Text = run.Arguments.GetRequiredValue(text),
                Nodes = { run.Arguments.GetValue(nodes) ?? [] },
                User = CurrentUser.GetName(run.Context.Environment.GetValueOrDefault),
            };
            await using var link = SeedLink.Open(run);
            var result = await link.AskAsync<CommandSucceeded>(request).ConfigureAwait(false);
            return await run.PrintAsync(result.Text).ConfigureAwait(false);
        });
    }
}
