using System.CommandLine;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Tui.Commands;

internal static class KubernetesCommand
{
    private const string Noun = "Kubernetes object";

    public static void AddTo(ProgramCommand group)
    {
        var command = group.AddCommand("list", "List Kubernetes workloads and nodes, failing ones first");
        var namespaceName = new Option<string>("--namespace", "-n") { HelpName = "NAME", Description = "Filter by namespace" };
        var node = new Option<string>("--node") { HelpName = "NODE", Description = "Filter by the node that reads the cluster" };
        var json = JsonLinesOutput.CreateOption();
        command.Add(namespaceName, node, json);
        command.SetHandler(async run =>
        {
            var query = new WorkloadsQuery
            {
                Kind = WorkloadKind.WorkloadKubernetes,
                Node = run.Arguments.GetValue(node) ?? "",
                Namespace = run.Arguments.GetValue(namespaceName) ?? "",
            };
            await using var link = SeedLink.Open(run);
            var list = await link.AskAsync<WorkloadList>(query).ConfigureAwait(false);
            if (run.Arguments.GetValue(json))
            {
                JsonLinesOutput.Write(run, new KubernetesDto(list).Workloads);
                WorkloadsCommand.WarnIfIncomplete(run.Context, list, Noun);
                return ExitCodes.Success;
            }

            if (list.Workloads.Count > 0)
            {
                WriteTable(run.Output, list);
            }

            var hint = list.Total == 0 && query.Namespace.Length > 0 ? SpellingSuggester.FormatHint(query.Namespace, list.Namespaces) : "";
            run.Output.WriteLine(WorkloadsCommand.FormatSummary(list, Noun) + hint);
            return ExitCodes.Success;
        });
    }

    private static void WriteTable(CommandOutput output, WorkloadList list)
    {
        var rows = list.Workloads.Select(line => new[]
        {
            line.Node,
            KubernetesObjects.GetName(line),
            line.Kubernetes.Kind,
            line.State,
            KubernetesObjects.FormatReplicas(line),
            line.Output,
        }).ToList();
        output.WriteTable(
            [Value("READER", 4), Value("NAME"), Value("KIND", 3), Status("STATE"), Number("PODS", 1), Text("REASON")], rows);
    }
}
