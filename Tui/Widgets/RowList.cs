using System.Drawing;
using Terminal.Gui.App;
using Terminal.Gui.Views;

namespace ClusterMonitor.Tui.Widgets;

/// <summary>
/// A list of rows with a single selection and marks. The Terminal.Gui table handles selection and scrolling. Rows are drawn by
/// <see cref="TableColumns"/>, which is about 20 times faster.
/// </summary>
internal class RowList<T> : TableView, ITableSource, IRowList
    where T : class
{
    private readonly Func<T, T, bool> _isSameItem;
    private SortedDictionary<int, T> _markedByIndex = [];
    private T? _trackedItem;
    private bool _isUpdatingRows;
    private bool _isSelectionVisible;

    /// <param name="isSameItem">
    /// Determines whether two rows represent the same item. Used to preserve the selection when the rows are replaced.
    /// </param>
    public RowList(Func<T, T, bool> isSameItem)
    {
        _isSameItem = isSameItem;
        CollectionNavigator = null; // Disable type-ahead search, because letter keys are used as view shortcuts.
        FullRowSelect = true;
        MultiSelect = false;
        Style.ShowHeaders = false;
        Style.ShowHorizontalHeaderOverline = false;
        Style.ShowHorizontalHeaderUnderline = false;
        BeginInit();
        EndInit();
        Table = this;
    }

    public IReadOnlyList<T> Rows { get; private set; } = [];
    public T? Selected => SelectedIndex < Rows.Count ? Rows[SelectedIndex] : null;
    public int SelectedIndex => Math.Max(0, Value?.SelectedCell.Y ?? 0);

    /// <summary>Gets whether a selection on the first row stays on the first row when the order changes.</summary>
    public bool PinsFirstRow { get; init; }

    public virtual bool HasMarks => _markedByIndex.Count > 0;

    /// <summary>Gets the marked rows in list order. A row that leaves the list loses its mark, so no key acts on a hidden row.</summary>
    public IEnumerable<T> Marked => Rows.Where((_, index) => IsMarked(index));

    public IEnumerable<T> MarkedOrSelected => HasMarks || Selected is null ? Marked : [Selected];

    int ITableSource.Rows => Rows.Count;

    int ITableSource.Columns => 1;

    string[] ITableSource.ColumnNames { get; } = [""];

    object ITableSource.this[int row, int col] => "";

    /// <summary>
    /// Replaces the rows and preserves the selection. If the selected item was removed, the row at the same index is selected.
    /// </summary>
    public void SetRows(IReadOnlyList<T> rows)
    {
        Rows = rows;
        RelocateMarks();
        var index = _trackedItem is null ? 0 : IndexOf(_trackedItem);
        _isUpdatingRows = true;
        SetSelection(0, index >= 0 ? index : SelectedIndex, extendExistingSelection: false);
        _isUpdatingRows = false;
        if (!PinsFirstRow)
        {
            TrackSelection();
        }

        RefreshContentSize();
        _isSelectionVisible = false;
    }

    /// <summary>Selects the row that represents the given item. Returns false if there is no such row.</summary>
    public bool TrySelect(T item)
    {
        var index = IndexOf(item);
        if (index >= 0)
        {
            Select(index);
            _trackedItem = item;
        }

        return index >= 0;
    }

    /// <summary>Selects the row at the given index, clamped to the valid range.</summary>
    public void Select(int index)
    {
        SetSelection(0, Math.Clamp(index, 0, Math.Max(0, Rows.Count - 1)), extendExistingSelection: false);
        TrackSelection();
        _isSelectionVisible = false;
    }

    public void MoveSelection(int offset) => Select((int)Math.Clamp((long)SelectedIndex + offset, 0, int.MaxValue));

    public virtual bool IsMarked(int index) => _markedByIndex.ContainsKey(index);

    public virtual void ToggleMark()
    {
        if (Selected is { } row && !_markedByIndex.Remove(SelectedIndex))
        {
            _markedByIndex.Add(SelectedIndex, row);
        }

        MoveSelection(1);
    }

    public virtual void ToggleAllMarks()
    {
        if (HasMarks)
        {
            ClearMarks();
            return;
        }

        foreach (var (index, row) in Rows.Index())
        {
            _markedByIndex.Add(index, row);
        }
    }

    public virtual void ClearMarks() => _markedByIndex.Clear();

    /// <summary>Sets the screen area of the rows and scrolls the selected row into view.</summary>
    public void SetBounds(Rect area)
    {
        var frame = new Rectangle(area.X, area.Y, area.Width, area.Height);
        if (!_isSelectionVisible || frame != Frame)
        {
            Frame = frame;
            Update();
            _isSelectionVisible = true;
        }
    }

    /// <summary>Handles a mouse event. A click selects a row, and the wheel scrolls while keeping the selection in view.</summary>
    /// <returns>True if the clicked row was already selected and should be opened.</returns>
    public bool OnMouse(Mouse mouse)
    {
        if (!mouse.IsLeftPress)
        {
            ScrollVertical(mouse.WheelDelta);
            var visibleIndex = Math.Clamp(SelectedIndex, RowOffset, RowOffset + Math.Max(0, Viewport.Height - 1));
            if (visibleIndex != SelectedIndex)
            {
                Select(visibleIndex);
            }

            return false;
        }

        var line = mouse.ScreenPosition.Y - Frame.Y;
        if (line < 0 || line >= Viewport.Height || RowOffset + line >= Rows.Count)
        {
            return false;
        }

        var wasSelected = RowOffset + line == SelectedIndex;
        Select(RowOffset + line);
        return wasSelected;
    }

    protected override void OnValueChanged(ValueChangedEventArgs<TableSelection?> args)
    {
        base.OnValueChanged(args);
        if (!_isUpdatingRows)
        {
            TrackSelection();
        }
    }

    private void TrackSelection() => _trackedItem = PinsFirstRow && SelectedIndex == 0 ? null : Selected;

    /// <summary>Each search starts at the previous match, which takes linear time in total if the order is unchanged.</summary>
    private void RelocateMarks()
    {
        if (_markedByIndex.Count == 0)
        {
            return;
        }

        var items = _markedByIndex.Values;
        _markedByIndex = [];
        var start = 0;
        foreach (var item in items)
        {
            if (IndexOf(item, start) is >= 0 and var index)
            {
                _markedByIndex[index] = Rows[index];
                start = index;
            }
        }
    }

    private int IndexOf(T item, int start = 0)
    {
        for (var i = 0; i < Rows.Count; i++)
        {
            var index = (start + i) % Rows.Count;
            if (_isSameItem(item, Rows[index]))
            {
                return index;
            }
        }

        return -1;
    }
}
