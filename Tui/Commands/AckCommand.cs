using System.CommandLine;

namespace ClusterMonitor.Tui.Commands;

internal static class AckCommand
{
    public static void AddTo(ProgramCommand parent)
    {
        var command = parent.AddCommand("ack", "Acknowledge an alert to stop repeat notifications and escalation");
        var id = new Argument<string>("ID") { Description = "Alert ID (a17), alert group ID (i3) or range within a group (i3:a7-a9)" };
        var reason = new Option<string>(
            "--reason")
        { HelpName = "TEXT", Description = "Reason for acknowledging the alert", DefaultValueFactory = _ => "" };
        var undo = new Option<bool>("--undo") { Description = "Remove the acknowledgment" };
        command.Add(id, reason, undo);
        command.SetHandler(run => OperatorCommandRunner.RunAsync(run, userName => new AckAlert
        {
            Id = run.Arguments.GetValue(id),
            Reason = run.Arguments.GetValue(reason),
            Undo = run.Arguments.GetValue(undo),
            User = userName,
        }));
    }
}
