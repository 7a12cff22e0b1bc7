using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.NodeAgent.Uplink;

/// <summary>
/// Answers the on-demand requests of a seed. Requests for features that this agent lacks are ignored. Must only be used from within
/// <see cref="UplinkActor"/>.
/// </summary>
internal sealed class SeedRequestHandler(AgentState state, IUntypedActorContext context, TimeProvider time)
{
    public void ListProcesses(ProcessesRequest request) =>
        WorkloadLister.GetProcessLister(context, state, time).Forward(new ListRequested(request.RequestId));

    public void ListWorkloads(WorkloadsRequest request)
    {
        if (state.Machine is not null)
        {
            WorkloadLister.GetWorkloadLister(context, state, time, request.Kind).Forward(new ListRequested(request.RequestId));
        }
    }

    public void ReadHostEvents(HostEventsRequest request)
    {
        if (state.Events?.ReadAfter(request.AfterSequence) is { } events)
        {
            context.Sender.Tell(
                new HostEventsResponse { NodeId = state.Profile.NodeId, RequestId = request.RequestId, Result = events }, context.Self);
        }
    }

    public void RecordJob(JobRunRequest reported)
    {
        if (reported.Run is not { } job || state.Jobs is not { } jobs)
        {
            return;
        }

        var error = jobs.Report(job.Job, job.Started, job.ExitCode, job.DurationMs, job.Output, JobSource.Api);
        context.Sender.Tell(
            new JobRunResponse { NodeId = state.Profile.NodeId, RequestId = reported.RequestId, Problem = error ?? "" }, context.Self);
    }

    public void RunAction(AgentActionRequest request)
    {
        if (state.ActionRunner is not { } runner)
        {
            return;
        }

        var nodeId = state.Profile.NodeId;
        var requestId = request.RequestId;
        runner.HandleRequestAsync(request).PipeTo(context.Sender, context.Self, response =>
        {
            response.NodeId = nodeId;
            response.RequestId = requestId;
            return response;
        });
    }
}
