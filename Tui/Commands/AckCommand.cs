using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class AckCommand
{
    public static void Register(ProgramRunner runner)
    {
        var command = runner.Root.AddCommand("ack", "Acknowledges an alert: it is no longer repeated or escalated");
        var id = new Argument<string>("ID") { Description = "Id of an alert (a17), or of all alerts in a message (i3)" };
        var reason = new Option<string>("--why") { HelpName = "TEXT", Description = "A reason, shown with it", DefaultValueFactory = _ => "" };
        var undo = new Option<bool>("--undo") { Description = "Take the acknowledgement back" };
        command.Add(id, reason, undo);
        command.SetHandler(run => OperatorCommandRunner.RunAsync(run, userName => new AckAlert
        {
            Id = run.Arguments.GetValue(id),
            Why = run.Arguments.GetValue(reason),
            Undo = run.Arguments.GetValue(undo),
            Who = userName,
        }));
    }
}
