using Terminal.Gui.Input;

namespace ClusterMonitor.Tui.Widgets;

/// <summary>The list operations used by shared keyboard shortcuts.</summary>
internal interface IRowList
{
    bool HasMarks { get; }

    bool? InvokeCommand(Command command);

    /// <summary>Toggles the mark on the selected row and selects the next row.</summary>
    void ToggleMark();

    /// <summary>Marks all rows, or clears the marks if there are any.</summary>
    void ToggleAllMarks();

    void ClearMarks();
}
